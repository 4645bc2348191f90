package locktest

import (
	"debug/elf"
	"debug/gosym"
	"debug/macho"
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
)

// knownLibraries lists the modules through which locks talk to servers, by software.
var knownLibraries = map[string][]string{
	"redis": {
		"github.com/redis/go-redis/v9", "github.com/go-redis/redis/v8", "github.com/gomodule/redigo", "github.com/redis/rueidis",
		"github.com/valkey-io/valkey-go", "github.com/go-redsync/redsync/v4", "github.com/bsm/redislock",
	},
	"postgres":  {"github.com/jackc/pgx/v5", "github.com/jackc/pgx/v4", "github.com/lib/pq"},
	"etcd":      {"go.etcd.io/etcd/client/v3"},
	"mariadb":   {"github.com/go-sql-driver/mysql"},
	"mysql":     {"github.com/go-sql-driver/mysql"},
	"nats":      {"github.com/nats-io/nats.go"},
	"zookeeper": {"github.com/go-zookeeper/zk"},
}

// libraries returns the versions of the client libraries for a backend's servers that are
// linked into this test, by module.
func libraries(b backends.Backend) map[string]string {
	table, err := functions()
	if err != nil {
		return nil // the lock can be tested all the same
	}
	versions := map[string]string{}
	for software, modules := range knownLibraries {
		if !uses(b, software) {
			continue
		}
		for _, module := range modules {
			if contains(table, module) {
				versions[module] = versionOf(table, module)
			}
		}
	}
	return versions
}

// namedLibraries returns the known libraries among the versions of a report, or "".
func namedLibraries(versions map[string]string) string {
	var all []string
	for _, modules := range knownLibraries {
		for _, module := range modules {
			if version, ok := versions[module]; ok {
				all = append(all, module+" "+version)
			}
		}
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// with returns the end of the line that a passed test logs: the libraries that were tested.
func (s *suite) with() string {
	if named := namedLibraries(s.spec.Libraries); named != "" {
		return "; with " + named
	}
	return ""
}

// contains reports whether the program has a function of the module.
func contains(table *gosym.Table, module string) bool {
	dir, base := path.Split(module)
	root := dir + strings.ReplaceAll(base, ".", "%2e") + "." // as the compiler spells it
	return slices.ContainsFunc(table.Funcs, func(f gosym.Func) bool {
		return strings.HasPrefix(f.Name, root) || strings.HasPrefix(f.Name, module+"/")
	})
}

// versionOf returns the version of a module that the program contains.
func versionOf(table *gosym.Table, module string) string {
	// A path in the module cache has the version. Other paths need the go command: those of forks,
	// of vendored modules, and those after -trimpath, which name a version even if it is replaced.
	for file := range table.Files {
		if _, rest, ok := strings.Cut(file, "/"+module+"@"); ok {
			version, _, _ := strings.Cut(rest, "/")
			return version
		}
	}
	const format = "{{with .Replace}}{{if ne .Path $.Path}}=> {{.Path}} {{end}}{{.Version}}{{else}}{{.Version}}{{end}}"
	version, err := goOutput(nil, "list", "-m", "-f", format, module)
	if err != nil || version == "" {
		return "(unknown version)"
	}
	return version
}

// functions returns the functions of this program, with their source files. Even a stripped
// program has that table, whereas the build information of a test binary lists no modules.
var functions = sync.OnceValues(func() (*gosym.Table, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var section interface{ Data() ([]byte, error) }
	if f, err := elf.Open(exe); err == nil {
		defer f.Close()
		if s := f.Section(".gopclntab"); s != nil {
			section = s
		}
	} else if f, err := macho.Open(exe); err == nil {
		defer f.Close()
		if s := f.Section("__gopclntab"); s != nil {
			section = s
		}
	}
	if section == nil {
		return nil, errors.New("found no table of functions in " + exe)
	}
	data, err := section.Data()
	if err != nil {
		return nil, err
	}
	return gosym.NewTable(nil, gosym.NewLineTable(data, 0))
})
