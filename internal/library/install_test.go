package library

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/secret"

	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main()
	guardtest.Main(m)
}

// tools are shell scripts, by name.
type tools map[string]string

// withTools returns a lock that rehearses without servers. The cache is empty, and PATH has only the tools.
func withTools(t *testing.T, name string, scripts tools) Lock {
	t.Helper()
	bin := t.TempDir()
	for tool, script := range scripts {
		text := "#!/bin/sh\nPATH=/usr/bin:/bin\n" + script
		must(t, os.WriteFile(filepath.Join(bin, tool), []byte(text), 0o755))
	}
	t.Setenv("PATH", bin)
	t.Setenv(CacheVariable, t.TempDir())
	l, err := Find(name)
	must(t, err)
	l.Backends = nil
	return l
}

func TestAFailedInstallationSaysWhyAndLeavesNoFolder(t *testing.T) {
	const installsAnother = `mkdir -p node_modules/ioredis; echo '{"version": "5.3.2"}' >node_modules/ioredis/package.json`
	for _, c := range []struct {
		library string
		tools   tools
		want    string
	}{
		{"kazoo", nil, "python3 is not on PATH"},
		{"redsync", nil, "go is not on PATH"},
		{"redlock", tools{"node": ""}, "npm is not on PATH"},
		{"redisson", tools{"java": "", "javac": ""}, "mvn is not on PATH"},
		{"etcdctl", tools{"etcdctl": ""}, "jq is not on PATH"},
		{"kazoo", tools{"python3": `[ "$2" != pip ]`}, "has no pip"},
		{"kazoo@9.9", tools{"python3": `[ "$3" != install ]`}, "cannot install kazoo 9.9"},
		{"kazoo@9.9", tools{"python3": `[ "$2" = pip ]`}, "does not fit kazoo 9.9"},
		{"ioredis@5.3", tools{"node": "", "npm": installsAnother}, "chose ioredis 5.3.2 in place of 5.3: give an exact version, as in ioredis@5.3.2"},
		{"redis-py", tools{"python3": `case $* in *--ignore-requires-python | *--version) ;; *) exit 1; esac`}, "needs another version of Python"},
		{"redis-py", tools{"python3": `[ "$1" != -E ] || { echo "No module named 'imp'"; exit 1; }`}, "have the module imp"},
		{"redlock", tools{"node": "", "npm": "echo npm error code ERESOLVE; exit 1"}, "do not accept each other: redlock 5.0.0-beta.2, ioredis"},
		{"redlock", tools{"node": "", "npm": "echo npm error code EBADENGINE; exit 1"}, "needs another version of Node"},
		{"redsync", tools{"go": `[ "$1" = get ]`}, "does not fit"},
		{"redsync", tools{"go": `seq -f 'go: downloading %g' 50; echo the cause; exit 1`}, "the cause"},
	} {
		t.Run(c.library, func(t *testing.T) {
			l := withTools(t, c.library, c.tools)
			_, err := l.Install(t.Context(), io.Discard)
			wantError(t, err, c.want)
			left, err := os.ReadDir(os.Getenv(CacheVariable))
			must(t, err)
			if slices.ContainsFunc(left, os.DirEntry.IsDir) {
				t.Errorf("the cache has %v", left)
			}
		})
	}
}

func TestALibraryIsInstalledOnce(t *testing.T) {
	calls := filepath.Join(t.TempDir(), "calls")
	t.Setenv("CALLS", calls)
	// With -c, Python only tells its own path.
	l := withTools(t, "kazoo", tools{"python3": `[ "$1" = -c ] || echo "$1 $2" >>"$CALLS"`})
	var installations sync.WaitGroup
	for range 3 {
		installations.Go(func() {
			if _, err := l.Install(t.Context(), io.Discard); err != nil {
				t.Error(err)
			}
		})
	}
	installations.Wait()

	var progress strings.Builder
	command, err := l.Install(t.Context(), &progress)
	must(t, err)
	if progress.Len() > 0 || command[len(command)-1] != "lock" {
		t.Errorf("a later call says %q, and returns %q", &progress, command)
	}
	got, err := os.ReadFile(calls)
	must(t, err)
	if string(got) != "-m pip\n-E -S\n" {
		t.Errorf("want one installation and one rehearsal, got %q", got)
	}
}

func TestErrorsHideThePasswordsOfRegistries(t *testing.T) {
	t.Setenv("NPM_TOKEN", "hunter2222-of-the-environment")
	l := withTools(t, "redlock", tools{"node": "", "npm": `echo "GET https://me:hunter2222@registry.example/token-in-the-path/redlock refused $NPM_TOKEN"; exit 1`})
	_, err := l.Install(t.Context(), io.Discard)
	wantError(t, err, "registry.example/"+secret.Mask+" refused")
	for _, hidden := range []string{"hunter2222", "of-the-environment", "token-in-the-path"} {
		if strings.Contains(err.Error(), hidden) {
			t.Errorf("the error shows %s: %v", hidden, err)
		}
	}
}

func TestADamagedInstallationIsRepeated(t *testing.T) {
	const python = `case $1 in -m) mkdir -p kazoo; echo code >kazoo/lock.py ;; -E) [ -s kazoo/lock.py ]; esac`
	for damage, again := range map[string]bool{
		"rm -r kazoo":                     true,
		": >kazoo/lock.py":                true,
		"rm -r kazoo " + inventoryFile:    true,
		"rm " + inventoryFile:             false,
		"mkdir kazoo/__pycache__; : >new": false,
	} {
		l := withTools(t, "kazoo", tools{"python3": python, "damage": `cd "$LOCKCHECK_LIBRARIES"/*/ && ` + damage})
		_, err := l.Install(t.Context(), io.Discard)
		must(t, err)
		must(t, exec.Command("damage").Run())
		var progress strings.Builder
		_, err = l.Install(t.Context(), &progress)
		must(t, err)
		if strings.Contains(progress.String(), "installing") != again {
			t.Errorf("after %q, Install says %q", damage, &progress)
		}
	}
}

func TestAnInstallationAdaptsToTheRuntime(t *testing.T) {
	const oldPython = `case $* in
		*--ignore-requires-python) ;;
		*" redis=="*) exit 1 ;;
		*"python-redis-lock=="*" redis<="*) mkdir redis-7.0.1.dist-info
	esac`
	const newPython = `case $* in
		*setuptools*) mkdir -p setuptools/_distutils ;;
		-E*) [ -d distutils ] || { echo "No module named 'distutils'"; exit 1; }
	esac`
	java := func(script string) tools { return tools{"mvn": "", "javac": "mkdir classes", "java": script} }
	t.Setenv("_JAVA_OPTIONS", "-XX:+UseG1GC -Da=b")
	for _, c := range []struct {
		name, library string
		tools         tools
		want          string // in the progress or the command
	}{
		{"a driver that needs a newer Python", "python-redis-lock", tools{"python3": oldPython}, "pip chose redis 7.0.1"},
		{"a Python without distutils", "redis-py@3.5.3", tools{"python3": newPython}, "redis_lock.py"},
		{"a JDK that forbids reflection", "redisson@3.12.5", java(`echo "$*" | grep -q java.base/java.lang=`), "--add-opens"},
		{"a collector in the environment", "redisson", java(`[ "$_JAVA_OPTIONS" = -Da=b ]`), "SharedArchiveFile"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var progress strings.Builder
			command, err := withTools(t, c.library, c.tools).Install(t.Context(), &progress)
			must(t, err)
			if got := progress.String() + strings.Join(command, " "); !strings.Contains(got, c.want) {
				t.Errorf("want %q in %s", c.want, got)
			}
		})
	}
}
