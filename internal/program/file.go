package program

import (
	"path/filepath"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/settings"
	"github.com/lockcheck/lockcheck/internal/worklog"
)

// Read sets fields from a file, or from the file [settings.FileName] in a folder. It leaves alone the
// fields for which given returns true, except that it adds variables before those that are there.
// The commands then run in the file's folder.
func (c *Config) Read(path string, given func(field string) bool) error {
	m, err := settings.Read(path)
	if err != nil {
		return err
	}
	if c.Dir, err = filepath.Abs(filepath.Dir(m.Path)); err != nil {
		return err
	}
	c.places, err = m.Set(c.Fields(), func(field string) bool {
		if field == BackendField || field == custom.Field { // a flag for either replaces both
			return given(BackendField) || given(custom.Field)
		}
		return given(field) && field != EnvField
	})
	if given(EnvField) {
		delete(c.places, EnvField)
	}
	return err
}

// Schema returns the JSON Schema of the file.
func Schema() *jsonschema.Schema {
	s := settings.Schema(new(Config).Fields())
	s.Title = "the test of a program"
	s.Description = "What `lockcheck program` reads from " + settings.FileName + ". Flags of the same names take precedence. Other commands read only the field server."
	for _, word := range worklog.FaultWords() {
		faults := s.Properties[FaultsField].Items
		faults.Enum = append(faults.Enum, word)
	}
	return s
}
