package project

import (
	"os"
	"path/filepath"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
)

func TestExamplesAndStartersMatchTheSchema(t *testing.T) {
	schema, err := Schema().Resolve(nil)
	files, _ := filepath.Glob("../../../examples/[pw]*/*/" + settings.FileName)
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, name := range starter.Names() {
		dir := t.TempDir()
		s, err := starter.New(name, dir)
		if err == nil {
			_, err = s.Write(dir)
		}
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, filepath.Join(dir, settings.FileName))
	}
	for _, file := range files {
		text, _ := os.ReadFile(file)
		var fields map[string]any
		if err := yaml.Unmarshal(text, &fields); err != nil || schema.Validate(fields) != nil {
			t.Errorf("%s: %v, %v", file, err, schema.Validate(fields))
		}
	}
	if schema.Validate(map[string]any{"invarient": "x"}) == nil {
		t.Error("the schema accepts a misspelt field")
	}
}
