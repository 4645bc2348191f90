package framework

import (
	"bytes"
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/starter"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

//go:embed django/lockcheck.yaml.tmpl
var djangoDescription string

//go:embed django/shim/*.py
var djangoFiles embed.FS

// djangoPackage is the Python package that init writes.
const djangoPackage = "lockcheck_django"

// djangoShim has the files of djangoPackage.
var djangoShim = []struct{ name, purpose string }{
	{"settings.py", "changes your settings for the test"},
	{"__init__.py", "makes the folder a package"},
	{"__main__.py", "runs manage.py, Celery and pytest with those changes"},
	{"servers.py", "keeps all processes away from your own servers"},
	{"tasks.py", "sends Celery's tasks to the worker"},
	{"runs.py", "finds the tests that use the test client"},
	{"client.py", "sends their requests to lockcheck"},
	{"middleware.py", "lets a replica accept those requests"},
	{"database.py", "restores the data after each test"},
}

func usesDjango(p Project) bool { return managePyOf(p) != "" }

func djangoStarter(p Project) (starter.Starter, error) {
	if !usesDjango(p) {
		return starter.Starter{}, errors.New("found no manage.py: run lockcheck init django in the folder of your Django project")
	}
	d := readDjango(p)
	if strings.ContainsAny(d.managePy, "{}") {
		return starter.Starter{}, fmt.Errorf("lockcheck.yaml cannot name %q, because braces mark its placeholders: run lockcheck init django inside that folder", d.managePy)
	}
	description, err := render(djangoDescription, d)
	if err != nil {
		return starter.Starter{}, err
	}
	files := []starter.File{{Path: settings.FileName, Purpose: "says how to start the application and its tests", Text: description}}
	for _, f := range djangoShim {
		text, err := fs.ReadFile(djangoFiles, "django/shim/"+f.name)
		if err != nil {
			return starter.Starter{}, err
		}
		files = append(files, starter.File{Path: path.Join(djangoPackage, f.name), Purpose: f.purpose, Text: d.withConstants(text)})
	}
	return starter.Starter{Files: files, Edit: settings.FileName, Needs: []string{"python3"}, Notes: d.notes()}, nil
}

// withConstants turns on the constants of settings.py that apply to the project. The file is no template, so that linters can read it.
func (d djangoProject) withConstants(source []byte) []byte {
	for name, applies := range map[string]bool{"SHARED_CACHE": d.sharedCache, "ATOMIC_REQUESTS": d.atomicRequests} {
		if applies {
			source = bytes.Replace(source, []byte("\n"+name+" = False"), []byte("\n"+name+" = True"), 1)
		}
	}
	return source
}

// Name returns the name of the project: that of the package with its settings.
func (d djangoProject) Name() string {
	name, _, _ := strings.Cut(cmp.Or(d.manageSettings(), d.testSettings), ".")
	if slices.Contains([]string{"", "config", "conf", "settings"}, name) {
		return "django"
	}
	return name
}

// Command returns the YAML for a shell command that runs a command of manage.py.
func (d djangoProject) Command(arguments string) string {
	return yamlScalar(fmt.Sprintf("python3 -m %s %s %s", djangoPackage, shell.Quote(d.managePy), arguments))
}

// Program returns the YAML for the arguments of a copy. Every project has runserver, which serves requests in threads.
func (d djangoProject) Program() string {
	return fmt.Sprintf(`[python3, -m, %s, %s, runserver, --noreload, "127.0.0.1:{port1}"]`, djangoPackage, quote(d.managePy))
}

// Worker returns the YAML for the command of the Celery worker. It has two processes, so that tasks can overlap.
func (d djangoProject) Worker() string {
	return d.Command("celery --app " + shell.Quote(d.CeleryApp) + " worker --queues celery --concurrency 2 --without-gossip --without-mingle --without-heartbeat")
}

// Tests returns the YAML for the command of the tests.
func (d djangoProject) Tests() string {
	folder := shell.Quote(path.Dir(d.managePy))
	switch {
	case d.usesPytest && d.pytestFolder != ".":
		return d.Command("pytest " + shell.Quote(d.pytestFolder))
	case d.usesPytest:
		return d.Command("pytest")
	case folder != ".":
		return d.Command("test --noinput --top-level-directory " + folder + " " + folder)
	}
	return d.Command("test --noinput")
}

// notes says what init has guessed, and what the user may have to do.
func (d djangoProject) notes() (notes []string) {
	add := func(format string, values ...any) { notes = append(notes, fmt.Sprintf(format, values...)) }
	switch {
	case d.testSettings != "":
		add("The application and its tests use the settings %s. To choose others, change DJANGO_SETTINGS_MODULE in lockcheck.yaml.", d.testSettings)
	case d.manageSettings() == "":
		add("Found no settings module in %s. Unless your shell or a .env file sets DJANGO_SETTINGS_MODULE, add it to env in lockcheck.yaml.", d.managePy)
	default:
		add("The application and its tests use the settings that %s chooses. To choose others, add DJANGO_SETTINGS_MODULE to env in lockcheck.yaml.", d.managePy)
	}
	if d.guessedSQL {
		add("Found no driver for PostgreSQL or MySQL. lockcheck cannot read SQLite, so the test uses PostgreSQL, and its verdict holds only for PostgreSQL. Install the driver: pip install psycopg2-binary")
	} else {
		add("The database is %s. If production has another one, change that word in lockcheck.yaml.", d.SQL)
	}
	if d.sharedCache {
		add("One of your settings files has a cache on a server, so the replicas share a cache in Redis. If production has none, change SHARED_CACHE in %s/settings.py.", djangoPackage)
	}
	if d.CeleryApp != "" {
		add("A Celery worker runs the tasks of %s, with Redis as its broker.", d.CeleryApp)
		if !d.mentions("redis") {
			add("The worker needs the Python package redis, which your requirements lack. Install it: pip install redis")
		}
	} else if d.mentions("celery") {
		add("Found no Celery app, so no worker runs, and tasks run inside the requests. To add the worker, see https://github.com/lockcheck/lockcheck/blob/main/docs/django.md")
	}
	if _, unknown := d.requiredVariables(); unknown != nil {
		add("Your settings seem to need these variables: %s. Unless your shell or a .env file has them, add them to env in lockcheck.yaml.", strings.Join(unknown, ", "))
	}
	add("Add the options of your usual test command, such as --exclude-tag, to the field tests. If your tests take minutes, also name the apps there that matter most.")
	add("Activate the project's virtualenv first, or put \"uv run\" or \"poetry run\" before the next command.")
	return notes
}
