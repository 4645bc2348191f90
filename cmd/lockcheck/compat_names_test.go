//go:build compat

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/backends/resource"
	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

var writeNames = flag.String("write-names", "", "write the names of this version to this file, for a new release")

func TestCompatNames(t *testing.T) {
	now := publicNames(t)
	if *writeNames != "" {
		mustWork(t, os.WriteFile(*writeNames, []byte(strings.Join(now, "\n")+"\n"), 0o644))
		return
	}
	eachStored(t, "names.txt", func(t *testing.T, file string) {
		for name := range strings.SplitSeq(strings.TrimSpace(string(contents(t, file))), "\n") {
			if scenario, ok := strings.CutPrefix(name, "scenario "); ok {
				if _, err := scenarios.LoadAll(scenario); err != nil {
					t.Error(err)
				}
			} else if !slices.Contains(now, name) {
				t.Errorf("removed: %s", name)
			}
		}
	})
}

// publicNames returns the sorted names of all commands, flags, backends, resources, faults,
// scenarios and schema fields.
func publicNames(t *testing.T) []string {
	names := commandNames((&app{stdout: io.Discard, stderr: io.Discard}).root())
	add := func(kind string, all ...string) {
		for _, name := range all {
			names = append(names, kind+" "+name)
		}
	}
	add("backend", backends.Names()...)
	add("resource", resource.Names()...)
	add("fault", nemesis.Names()...)
	for _, name := range nemesis.Names() {
		kind, err := nemesis.Find(name)
		mustWork(t, err)
		add("fault "+name, slices.Collect(maps.Keys(kind.Params))...)
	}
	stories, err := scenarios.List()
	mustWork(t, err)
	for _, s := range stories {
		add("scenario", s.Name)
	}
	suites, err := scenarios.ListSuites()
	mustWork(t, err)
	for _, s := range suites {
		add("scenario", s.Name)
	}
	schemas, err := filepath.Glob("../../*/*.schema.json") // other tests check that these files match the code
	mustWork(t, err)
	for _, file := range schemas {
		var s jsonschema.Schema
		mustWork(t, json.Unmarshal(contents(t, file), &s))
		add("field", schemaNames(strings.TrimSuffix(filepath.Base(file), ".schema.json"), &s)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func commandNames(c *cobra.Command) []string {
	names := []string{c.CommandPath()}
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		names = append(names, c.CommandPath()+" --"+f.Name+" "+f.Value.Type())
		if f.Shorthand != "" {
			names = append(names, c.CommandPath()+" -"+f.Shorthand)
		}
	})
	for _, sub := range c.Commands() {
		names = append(names, commandNames(sub)...)
	}
	return names
}

// schemaNames returns the paths of all fields in a schema, and their fixed values.
func schemaNames(path string, s *jsonschema.Schema) []string {
	if s == nil {
		return nil
	}
	names := []string{path}
	for _, value := range s.Enum {
		names = append(names, fmt.Sprint(path, "=", value))
	}
	for name, field := range s.Properties {
		names = append(names, schemaNames(path+"."+name, field)...)
	}
	for _, part := range slices.Concat(s.OneOf, s.AnyOf, s.AllOf, slices.Collect(maps.Values(s.Defs)), []*jsonschema.Schema{s.Items, s.AdditionalProperties, s.Then, s.Else}) {
		names = append(names, schemaNames(path, part)...)
	}
	return names
}

// eachStored runs a parallel subtest for each file of a release that matches the pattern.
func eachStored(t *testing.T, pattern string, test func(t *testing.T, path string)) {
	t.Parallel()
	root, err := filepath.Abs("../../compat/testdata")
	mustWork(t, err)
	names, err := fs.Glob(os.DirFS(root), "*/"+pattern)
	if len(names) == 0 {
		t.Fatalf("no release has %s: %v", pattern, err)
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, filepath.Join(root, name))
		})
	}
}

func contents(t *testing.T, path ...string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(path...))
	mustWork(t, err)
	return b
}

func mustWork(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
