package project

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Lock describes the test of a lock of the user's. [Lock.fields] explains what users set.
type Lock struct {
	Library   library.Lock // without a name if the file has a client
	Backend   string
	Server    *custom.Config // instead of a backend
	Nodes     int
	TTL       time.Duration
	Scenarios []string // names, and paths from the working folder

	ProductionTTL time.Duration

	libraryName string
	client      []string
	variants    []library.Variant
	hooks       []string
	build       string
	file        settings.Mapping
}

const (
	scenariosField = "scenarios"
)

// onlyOfLocks are the fields, besides the client, that programs do not have.
var onlyOfLocks = []string{scenariosField, settings.ProductionTTLField, settings.VariantsField, settings.HooksField}

func (l *Lock) fields() []settings.Field {
	words := func(text string) ([]string, error) { return strings.Fields(strings.ReplaceAll(text, ",", " ")), nil }
	return []settings.Field{
		{Name: settings.ClientField, Doc: "client of your lock: a command line without a shell, or a list of arguments", Value: settings.List{To: &l.client, Split: splitClient}, Command: true},
		{Name: settings.LibraryField, Doc: "published library to install and test in place of a client, as NAME[@VERSION]: see lockcheck list libraries", Value: &l.libraryName},
		{Name: settings.BuildField, Doc: "shell command that builds the client before each test", Value: &l.build, Command: true},
		{Name: program.BackendField, Doc: "servers of the lock, such as redis, etcd or postgres-session; memory for a lock without a server", Value: &l.Backend},
		custom.FieldFor(&l.Server),
		{Name: "nodes", Doc: "number of servers (default: as many as the backend needs)", Value: &l.Nodes},
		{Name: "ttl", Doc: "lease (TTL) that the clients request (default: set by the scenario)", Value: &l.TTL},
		{Name: settings.ProductionTTLField, Doc: settings.ProductionTTLDoc, Value: &l.ProductionTTL},
		{Name: scenariosField, Doc: "names or files of the scenarios to run (default: ci)", Value: settings.List{To: &l.Scenarios, Split: words}},
		{Name: settings.HooksField, Doc: settings.HooksDoc + ". This list replaces that of a library, and [] means none", Value: settings.List{To: &l.hooks, Split: words}},
		l.variantsField(),
	}
}

// splitClient refuses what needs a shell, because a program that the shell starts cannot get a
// clock of its own.
func splitClient(line string) ([]string, error) {
	words, ok := shell.Split(line)
	if !ok {
		return nil, fmt.Errorf("no shell runs the client: write one command with closed quotes, or a list of arguments, and put other commands under %s", settings.BuildField)
	}
	return words, nil
}

func readLock(m settings.Mapping) (*Lock, error) {
	l := &Lock{file: m, Scenarios: []string{"ci"}}
	var errs []error
	ofPrograms := slices.DeleteFunc(allFields(), func(f settings.Field) bool { return hasField(l.fields(), f.Name) || !m.Has(f.Name) })
	for _, f := range ofPrograms {
		errs = append(errs, l.wrong(f.Name, errors.New("only a whole program has this field, and this file describes a lock: remove it")))
	}
	_, err := m.Set(append(l.fields(), ofPrograms...), func(name string) bool { return hasField(ofPrograms, name) })
	if err = errors.Join(append(errs, err)...); err == nil {
		err = l.check()
	}
	if err != nil {
		return nil, err
	}
	return l, nil
}

// check finds the files of the scenarios, and returns all mistakes in the values.
func (l *Lock) check() error {
	if err := l.findLibrary(); err != nil {
		return err
	}
	errs := []error{l.checkServers()}
	if len(l.client) > 0 && l.client[0] == "" {
		errs = append(errs, l.wrong(settings.ClientField, errors.New("its first word is empty: name a program")))
	}
	if l.TTL <= 0 && l.file.Has("ttl") {
		errs = append(errs, l.wrong("ttl", errors.New("must be longer than 0s: write a lease such as 2s, or leave the field out")))
	}
	if l.ProductionTTL < time.Millisecond && l.file.Has(settings.ProductionTTLField) {
		errs = append(errs, l.wrong(settings.ProductionTTLField, errors.New("must be at least 1ms: write the lease that your lock has in production, such as 30s, or leave the field out")))
	}
	for _, name := range l.hooks {
		if err := hooks.CheckName(name); err != nil {
			errs = append(errs, l.wrong(settings.HooksField, err))
		}
	}
	for i, name := range l.Scenarios {
		if strings.ContainsAny(name, "./") && !filepath.IsAbs(name) {
			l.Scenarios[i] = l.path(name)
		}
		if _, err := scenarios.LoadAll(l.Scenarios[i]); err != nil {
			errs = append(errs, l.wrong(scenariosField, err))
		}
	}
	return errors.Join(errs...)
}

// findLibrary sets the library, if the file names one, and its default backend.
func (l *Lock) findLibrary() (err error) {
	if !l.file.Has(settings.LibraryField) {
		return nil
	}
	for _, field := range []string{settings.ClientField, settings.BuildField} {
		if l.file.Has(field) {
			return l.wrong(field, fmt.Errorf("a library brings its own client: remove this field or the field %s", settings.LibraryField))
		}
	}
	if l.Library, err = library.Find(l.libraryName); err != nil {
		return l.wrong(settings.LibraryField, err)
	}
	if l.Backend != "" {
		if err := l.Library.CheckBackend(l.Backend); err != nil {
			return l.wrong(program.BackendField, err)
		}
	} else if l.Server == nil && l.Library.Server == "" {
		l.Backend = l.Library.Backends[0]
	}
	return nil
}

func (l *Lock) checkServers() error {
	switch {
	case l.Server != nil && l.Backend != "":
		return l.wrong(program.BackendField, fmt.Errorf("it cannot be combined with %s, which describes the lock's server too: remove one", custom.Field))
	case l.Server != nil:
		return l.Server.Complete(l.Nodes)
	case l.Library.Server != "":
		return nil
	case l.Backend == "":
		return l.wrong(settings.ClientField, fmt.Errorf(`which servers does it use? Add "backend: redis" or another of lockcheck list backends, or the field %s`, custom.Field))
	case l.Backend == custom.Name:
		return l.wrong(program.BackendField, fmt.Errorf("replace it with the field %s, which has the command of your server", custom.Field))
	}
	b, err := backends.Find(l.Backend)
	if err != nil {
		return l.wrong(program.BackendField, err)
	}
	switch {
	case !l.file.Has("nodes") || slices.Contains(b.Nodes, l.Nodes):
	case b.Servers != nil && l.Nodes == len(b.Servers(backends.Options{})):
		l.Nodes = 0 // the backend has that many anyway, and accepts no number
	default:
		return l.wrong("nodes", fmt.Errorf("%s cannot have %d servers: leave the field out", l.Backend, l.Nodes))
	}
	return nil
}

// wrong adds the place of a field to an error.
func (l *Lock) wrong(field string, err error) error {
	return fmt.Errorf("%s: %w", l.file.Place(field), err)
}

// Hooks returns the names under the field hooks, and whether the file has that field.
func (l *Lock) Hooks() (names []string, listed bool) { return l.hooks, l.file.Has(settings.HooksField) }

// Path returns the path of the file.
func (l *Lock) Path() string { return l.file.Path }

func (l *Lock) dir() string { return filepath.Dir(l.file.Path) }

// path turns a path from the file's folder into one from the working folder.
func (l *Lock) path(name string) string {
	if l.dir() == "." {
		return name
	}
	path := filepath.Join(l.dir(), name)
	if !strings.ContainsRune(path, filepath.Separator) {
		return "./" + path
	}
	return path
}

// exists reports whether the file's folder has a file with this relative path.
func (l *Lock) exists(name string) bool {
	_, err := os.Stat(l.path(name))
	return err == nil && name != "" && !filepath.IsAbs(name)
}
