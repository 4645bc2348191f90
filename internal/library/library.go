// Package library is the catalogue of published lock libraries. It reads the manifests in
// clients/libraries, and installs a library with its adapter into a cache.
package library

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/clients"
)

// Ecosystems, the values of Lock.Ecosystem.
const (
	Maven  = "maven"
	PyPI   = "pypi"
	NPM    = "npm"
	Go     = "go"
	System = "system" // the adapter uses programs that the machine must have
)

// Lock is one lock of a library, at one version. clients/README.md explains the fields of a manifest.
type Lock struct {
	Name    string `yaml:"name"`
	Summary string `yaml:"summary"`
	Manual  string `yaml:"manual"`

	Ecosystem string   `yaml:"ecosystem"`
	Package   string   `yaml:"package"`
	Version   string   `yaml:"version"`
	Since     string   `yaml:"since"`   // oldest version that the adapter fits, or ""
	With      []string `yaml:"with"`    // further packages, each as NAME@VERSION
	UsedAs    []string `yaml:"used-as"` // packages that bring Package with them, at their own version
	Driver    bool     `yaml:"driver"`  // Package is a general driver, which many projects have without its lock

	Adapter  []string `yaml:"adapter"` // paths from the manifest's folder, the main file first
	Args     []string `yaml:"args"`
	Imports  []Import `yaml:"imports"`
	Programs []string `yaml:"programs"` // what the adapter starts from PATH

	Hooks    []string  `yaml:"hooks"` // the lock's packages, classes, modules or files
	Variants []Variant `yaml:"variants"`

	Backends []string      `yaml:"backends"` // the default, and then patterns of others
	Server   string        `yaml:"server"`   // a ready server, in place of Backends
	Lease    time.Duration `yaml:"lease"`    // the library's default, or 0 if its locks have none
	TTL      time.Duration `yaml:"ttl"`      // lease to request, if that of the scenarios is too short

	// Departures says, a sentence each, where the adapter departs from the library's defaults, apart from the lease.
	Departures []string `yaml:"departures"`
	// Expected has the findings of the suite ci on the default backend. It is empty for a lock that passes,
	// and nil for another version than the pinned one.
	Expected []Finding `yaml:"expected"`
	// Crash says why the library ends its process under a fault, if lockcheck cannot tell that from an exit
	// on purpose. The suite then ends in an error. Like Expected, Crash is only set for the pinned version.
	Crash string `yaml:"crash"`

	folder string // of the manifest, inside clients
}

// Import replaces an import path in the files of an adapter, for a version whose package has another name.
type Import struct{ From, To string }

// String returns NAME@VERSION, as [Find] reads it.
func (l Lock) String() string {
	if l.Version == "" {
		return l.Name
	}
	return l.Name + "@" + l.Version
}

// CheckBackend returns an error if the adapter cannot use the servers of a backend.
func (l Lock) CheckBackend(name string) error {
	fits := slices.ContainsFunc(l.Backends, func(pattern string) bool {
		matches, _ := path.Match(pattern, name)
		return matches
	})
	switch {
	case fits:
		return nil
	case l.Server != "":
		return fmt.Errorf("%s runs on the server %s: leave the backend out", l.Name, l.Server)
	}
	return fmt.Errorf("the adapter of %s does not run on %s: choose one of %s", l.Name, name, strings.Join(l.Backends, ", "))
}

// FailoverBackend returns a backend with a primary and a replica on which the adapter runs, or "".
func (l Lock) FailoverBackend() string {
	for _, name := range []string{"redis-sentinel", "redis-replicated", "postgres-replicated-lease", "postgres-replicated-session"} {
		if l.CheckBackend(name) == nil {
			return name
		}
	}
	return ""
}

// Package is a published package.
type Package struct{ Name, Version string }

// Packages returns what the adapter needs, the library first. It is empty if there is nothing to fetch.
func (l Lock) Packages() []Package {
	if l.Package == "" {
		return nil
	}
	all := []Package{{l.Package, l.Version}}
	for _, text := range l.With {
		at := strings.LastIndex(text, "@")
		all = append(all, Package{text[:at], text[at+1:]})
	}
	return all
}

// File is a source file of an adapter.
type File struct {
	Path string // relative
	Text []byte
}

// Files returns the files of the adapter, the main one first and the kit of its language, if it uses one, last.
// They work together in any folder; in Go, that folder is the package [GoModule].
func (l Lock) Files() ([]File, error) {
	var files []File
	for _, name := range l.Adapter {
		text, err := clients.Source(path.Join(l.folder, name))
		if err != nil {
			return nil, err
		}
		files = append(files, File{path.Base(name), l.withImports(text)})
	}
	kit := ecosystems[l.Ecosystem].kit
	if kit == "" {
		return files, nil
	}
	text, err := clients.Source(kit)
	_, insideLanguage, _ := strings.Cut(kit, "/")
	return append(files, File{insideLanguage, text}), err
}

// withImports returns a source file with the import paths that it needs outside this repository.
func (l Lock) withImports(text []byte) []byte {
	for _, i := range append([]Import{{goKit, GoModule + "/adapter"}}, l.Imports...) {
		for _, quote := range []string{`"`, `'`} {
			text = bytes.ReplaceAll(text, []byte(quote+i.From+quote), []byte(quote+i.To+quote))
		}
	}
	return text
}
