// Package project reads lockcheck.yaml as a whole. The file describes a lock with its client, a
// whole program, or only a server. This package tells them apart, and prepares the client.
package project

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
)

// File is what a file describes. If it has neither a lock nor a program, it may have a server.
type File struct {
	Path    string // "" if there is no file
	Lock    *Lock  // nil if it describes none
	Program bool   // it describes a whole program, which [program.Config.Read] reads
}

// Here reads the file of the working folder, if there is one.
func Here() (File, error) {
	f, err := Read(".")
	if errors.Is(err, fs.ErrNotExist) && f.Path == "" {
		return File{}, nil
	}
	return f, err
}

// Names reports whether an argument names a lockcheck.yaml, or a folder that has one. Under another
// name, its fields tell it from a scenario or a suite.
func Names(arg string) bool {
	name := strings.Replace(filepath.Base(arg), ".yml", ".yaml", 1)
	if _, found := settings.In(arg); found || name == settings.FileName {
		return true
	}
	if info, err := os.Stat(arg); err != nil || !info.Mode().IsRegular() {
		return false // a pipe can be read only once
	}
	m, err := settings.Read(arg)
	own := []string{settings.ClientField, settings.LibraryField, settings.ProgramField, program.ComposeField, program.BackendField, custom.Field, settings.BuildField}
	return err == nil && slices.ContainsFunc(own, m.Has) && !slices.ContainsFunc([]string{"summary", "steps", "moves", "workload"}, m.Has)
}

// Read reads a file, or the lockcheck.yaml of a folder. Each mistake names its file and line.
func Read(path string) (File, error) {
	m, err := settings.Read(path)
	if err != nil {
		return File{}, err
	}
	f := File{Path: m.Path}
	lockField := settings.ClientField
	if m.Has(settings.LibraryField) {
		lockField = settings.LibraryField
	}
	switch {
	case m.Has(settings.ProgramField) && m.Has(lockField):
		err = fmt.Errorf("%s: a file describes either a lock or a whole program: remove this field or the field %s", m.Place(lockField), settings.ProgramField)
	case m.Has(settings.ProgramField), m.Has(program.ComposeField):
		f.Program = true
	case m.Has(lockField):
		f.Lock, err = readLock(m)
	default:
		// A misspelt "client" must not let lockcheck test its own lock in silence.
		if _, err = m.Set(allFields(), func(string) bool { return true }); err != nil {
			break
		}
		if i := slices.IndexFunc(onlyOfLocks, m.Has); i >= 0 {
			err = fmt.Errorf("%s: it needs the field %s, with the command of your lock", m.Place(onlyOfLocks[i]), settings.ClientField)
		} else if m.Has(settings.BuildField) {
			err = fmt.Errorf("%s: it needs the field %s, with the command of your lock, or the field %s", m.Place(settings.BuildField), settings.ClientField, settings.ProgramField)
		}
	}
	return f, err
}

// allFields returns the fields of locks and of programs. Those of both occur once, as a program's.
func allFields() []settings.Field {
	all := new(program.Config).Fields()
	for _, f := range new(Lock).fields() {
		if !hasField(all, f.Name) {
			all = append(all, f)
		}
	}
	return all
}

func hasField(fields []settings.Field, name string) bool {
	return slices.ContainsFunc(fields, func(f settings.Field) bool { return f.Name == name })
}

// Schema returns the JSON Schema of the file.
func Schema() *jsonschema.Schema {
	s := settings.Schema(allFields())
	s.Title = "the test of a lock or of a program"
	s.Description = "What lockcheck reads from " + settings.FileName + ". Flags of the same names take precedence. " +
		"A file with the field client or library describes a lock, and may have backend, server, nodes, ttl, production-ttl, build, scenarios and variants. " +
		"A file with the field program or compose describes a whole program, and may have all fields but client, library, production-ttl, scenarios and variants."
	for _, f := range new(Lock).fields() {
		if p := s.Properties[f.Name]; p.Description != f.Doc {
			p.Description = "For a lock: " + f.Doc + ". For a program: " + p.Description + "."
		}
	}
	for _, word := range append(worklog.FaultWords(), worklog.Freeze) {
		faults := s.Properties[program.FaultsField].Items
		faults.Enum = append(faults.Enum, word)
	}
	for _, kind := range servicelog.HarmKinds() {
		accept := s.Properties[program.AcceptField].Items
		accept.Enum = append(accept.Enum, kind)
	}
	return s
}
