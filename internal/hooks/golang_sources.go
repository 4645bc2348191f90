package hooks

import (
	"debug/elf"
	"debug/gosym"
	"debug/macho"
	"errors"
	"net/url"
	"path/filepath"
)

// sourceFolders returns the folder from which each package of a program was compiled, by its import path.
func (p *goProgram) sourceFolders() (map[string]string, error) {
	data, err := lineTableOf(p.path)
	if err != nil {
		return nil, err
	}
	table, err := gosym.NewTable(nil, gosym.NewLineTable(data, 0))
	if err != nil {
		return nil, err
	}
	folders := map[string]string{}
	for _, function := range table.Funcs {
		file, _, _ := table.PCToLine(function.Entry)
		name, _ := url.PathUnescape(function.PackageName()) // the linker escapes some dots
		if name == "main" {
			name = p.Path
		}
		if folders[name] == "" && filepath.Ext(file) == ".go" {
			folders[name] = filepath.Dir(file)
		}
	}
	return folders, nil
}

// lineTableOf returns the table that Go's runtime uses for stack traces. A stripped program has it too.
func lineTableOf(path string) ([]byte, error) {
	if f, err := elf.Open(path); err == nil {
		defer f.Close()
		if section := f.Section(".gopclntab"); section != nil {
			return section.Data()
		}
	}
	if f, err := macho.Open(path); err == nil {
		defer f.Close()
		if section := f.Section("__gopclntab"); section != nil {
			return section.Data()
		}
	}
	return nil, errors.New("the client has no table of its lines")
}
