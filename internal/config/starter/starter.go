// Package starter writes the files with which a user begins: an adapter, a small correct lock, job
// or service, and lockcheck.yaml.
package starter

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"path"

	"github.com/lockcheck/lockcheck/clients"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Starter is the set of files for one language.
type Starter struct {
	Files []File
	Edit  string   // path of the file in which users put their own lock or job
	Needs []string // programs that must be installed

	Notes []string // paragraphs on what was found or guessed, which the user should check

	Versions string // in the copy of an adapter: path of the file with the library's version, or ""
}

// File is one file of a starter.
type File struct {
	Path    string // from the folder of lockcheck.yaml
	Purpose string
	Text    []byte
}

// kinds are the starters, in the order in which help lists them. dir is the folder that gets the files.
var kinds = []struct {
	name string
	make func(dir string) (Starter, error)
}{
	{"python", python}, {"node", node}, {"go", golang}, {"java", java}, {"shell", bash}, {"program", program}, {"service", service},
}

// Names returns the names of all starters.
func Names() (names []string) {
	for _, k := range kinds {
		names = append(names, k.name)
	}
	return names
}

// New returns the starter of that name, fitted to the folder dir. It writes nothing.
func New(name, dir string) (Starter, error) {
	for _, k := range kinds {
		if k.name == name {
			return k.make(dir)
		}
	}
	return Starter{}, registry.OneOf("language", name, Names())
}

// lock describes the starter of a lock.
type lock struct {
	source, adapterSource string    // paths in package clients
	path, adapterPath     string    // default: the names of the sources
	imports               [2]string // how the source names the adapter, and how the written file does
	build, client         string
	hook                  string // names the lock's code, or is ""
	needs                 []string
}

func python(string) (Starter, error) {
	return lock{source: "python/my_lock.py", adapterSource: "python/adapter.py", client: "python3 my_lock.py", hook: "my_lock", needs: []string{"python3"}}.starter()
}

// node writes files that end in .mjs, which are modules whatever a package.json says.
func node(string) (Starter, error) {
	return lock{
		source: "node/my-lock.js", path: "my-lock.mjs", adapterSource: "node/adapter.js", adapterPath: "adapter.mjs",
		imports: [2]string{"'./adapter.js'", "'./adapter.mjs'"}, client: "node my-lock.mjs", hook: "my-lock.mjs", needs: []string{"node"},
	}.starter()
}

// buildDir is the folder for what compilers write.
const buildDir = "lockcheck-build"

func bash(string) (Starter, error) {
	return lock{source: "shell/my-lock.sh", adapterSource: "shell/adapter.sh", client: "bash my-lock.sh", needs: []string{"bash"}}.starter()
}

func (l lock) starter() (Starter, error) {
	if l.path == "" {
		l.path, l.adapterPath = path.Base(l.source), path.Base(l.adapterSource)
	}
	text, errLock := clients.Source(l.source)
	adapter, errAdapter := clients.Source(l.adapterSource)
	return Starter{Edit: l.path, Needs: l.needs, Files: []File{
		{l.path, "a small correct lock on etcd", bytes.Replace(text, []byte(l.imports[0]), []byte(l.imports[1]), 1)},
		{l.adapterPath, "talks to lockcheck; it needs no change", adapter},
		{settings.FileName, "says what to test, and on which servers", l.description()},
	}}, errors.Join(errLock, errAdapter)
}

// description returns the text of lockcheck.yaml.
func (l lock) description() []byte {
	build := ""
	if l.build != "" {
		build = "# This shell command runs before each test.\nbuild: " + l.build + "\n"
	}
	return fmt.Appendf([]byte(heading), `# The servers that lockcheck starts for your lock, such as redis, redlock or postgres-session:
# "lockcheck list backends" shows all. etcd is built into lockcheck.
backend: etcd
# How many servers. Without this field, the backend decides: etcd has 3.
nodes: 1
%s# The program that takes and releases your lock. lockcheck starts it once for each client.
client: %s
%s# Names or files of scenarios. The suite ci generates hundreds of stories with faults.
scenarios: [ci]
# The lease that clients request. By default, it is short, so that the test ends soon.
# ttl: 2s
# The lease that your lock has in production: put yours here. Findings that depend on time are judged at it.
production-ttl: 30s
`, build, l.client, hooksField(l.hook))
}

// hooksField returns the field with the names of a lock's code, or nothing if there are none.
func hooksField(names ...string) []byte {
	if len(names) == 0 || names[0] == "" {
		return nil
	}
	text := fmt.Appendf(nil, `# The packages, classes or modules of the lock: add those of your library. lockcheck reports which of their lines
# ran, and looks for races between threads in them.
%s:
`, settings.HooksField)
	for _, name := range names {
		text = fmt.Appendf(text, "  - %q\n", name)
	}
	return text
}

//go:embed job service
var programs embed.FS

func program(string) (Starter, error) {
	return whole("job/job.sh", "curl", "says how to start the job, and how to check its data")
}

func service(string) (Starter, error) {
	return whole("service/shop.py", "python3", "says how to start the service, and which request to send")
}

// whole returns the starter of a program that is tested unchanged. The folder of its source says what it is.
func whole(source, needs, purpose string) (Starter, error) {
	script, errScript := programs.ReadFile(source)
	description, errDescription := programs.ReadFile(path.Join(path.Dir(source), settings.FileName))
	return Starter{Edit: settings.FileName, Needs: []string{needs}, Files: []File{
		{path.Base(source), "a small correct " + path.Dir(source) + " with a lock on etcd", script},
		{settings.FileName, purpose, description},
	}}, errors.Join(errScript, errDescription)
}
