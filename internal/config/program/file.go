package program

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// Read sets fields from a file, or from the one that [settings.In] finds in a folder. It leaves alone the
// fields for which given returns true, except that it adds variables before those that are there.
// The commands then run in the file's folder.
func (c *Config) Read(path string, given func(field string) bool) error {
	m, err := settings.Read(path)
	if err != nil {
		return err
	}
	for _, field := range []string{settings.ClientField, settings.LibraryField} {
		if m.Has(field) {
			return fmt.Errorf("%s: a file with this field describes a lock, which lockcheck run tests; a whole program has the field %s instead", m.Place(field), CommandField)
		}
	}
	if c.Dir, err = filepath.Abs(filepath.Dir(m.Path)); err != nil {
		return err
	}
	c.places, err = m.Set(c.Fields(), func(field string) bool {
		if field == BackendField || field == custom.Field { // a flag for either replaces both
			return given(BackendField) || given(custom.Field)
		}
		// A flag that chooses the requests replaces the file's way to get them.
		ofSuite := slices.ContainsFunc(c.Suite.fields(), func(f settings.Field) bool { return f.Name == field })
		ofRequests := slices.Contains([]string{requestField, "header", testsField, browseField}, field)
		if ofSuite && given(requestField) || ofRequests && (given(testsField) || given(browseField)) {
			return true
		}
		return given(field) && field != EnvField
	})
	if given(EnvField) {
		delete(c.places, EnvField)
	}
	return err
}
