package library

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/toolchain"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// CacheVariable names the environment variable that moves the cache.
const CacheVariable = "LOCKCHECK_LIBRARIES"

// commandFile has the command of an installed adapter. It is written last, so a folder without it is incomplete.
const commandFile = "command.json"

// recipe is part of the name of each folder in the cache. Raise it when an installation changes.
const recipe = 1

// ecosystem installs the libraries of one language.
type ecosystem struct {
	kit     string   // path inside clients, or ""
	runtime string   // program that runs the adapter, or ""
	tools   []string // programs that only the installation needs
	// install fetches the packages into a site that has the adapter's files. It returns the
	// adapter's command, with absolute paths and without Lock.Args.
	install func(context.Context, *site) ([]string, error)
}

var ecosystems = map[string]ecosystem{
	Maven:  {"java/Adapter.java", "java", []string{"mvn", "javac"}, installWithMaven},
	PyPI:   {"python/adapter.py", "python3", nil, installWithPip},
	NPM:    {"node/adapter.js", "node", []string{"npm"}, installWithNPM},
	Go:     {"go/adapter/adapter.go", "", []string{"go"}, installWithGo},
	System: {"", "bash", nil, installScript},
}

// site is the folder of one installation.
type site struct {
	Lock
	dir      string
	runtime  string // path of ecosystem.runtime
	files    []File
	progress io.Writer
}

// Install returns the command of the adapter. Unless the cache has the library, Install first tells
// progress what it installs. It writes only into the cache and into those of the ecosystem's tools.
func (l Lock) Install(ctx context.Context, progress io.Writer) ([]string, error) {
	for _, program := range l.Programs {
		if _, err := exec.LookPath(program); err != nil {
			return nil, fmt.Errorf("%s is not on PATH: the adapter needs %s", program, strings.Join(l.Programs, ", "))
		}
	}
	s, err := l.site(ctx)
	if err != nil {
		return nil, err
	}
	s.progress = progress
	command, err := s.installed()
	if err != nil {
		command, err = s.installInTurn(ctx)
	}
	if err != nil {
		return nil, err
	}
	return append(command, l.Args...), nil
}

// site names the folder after all that the installation depends on.
func (l Lock) site(ctx context.Context) (_ *site, err error) {
	s := &site{Lock: l}
	if s.files, err = l.Files(); err != nil {
		return nil, err
	}
	inputs := sha256.New()
	fmt.Fprintln(inputs, recipe, l.Packages(), s.files)
	if l.Ecosystem == Go {
		fmt.Fprintln(inputs, hooks.GoFlags(l.Hooks))
	}
	if program := ecosystems[l.Ecosystem].runtime; program != "" {
		if err := toolchain.Installed(program); err != nil {
			return nil, err
		}
		if s.runtime, err = exec.LookPath(toolchain.BehindShim(ctx, program, ".")); err != nil {
			return nil, err
		}
		target, _ := filepath.EvalSymlinks(s.runtime) // its path changes with the major version
		fmt.Fprintln(inputs, s.runtime, target)
	}
	cache, err := cacheDir()
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(inputs, cache) // commands have absolute paths
	s.dir = filepath.Join(cache, fmt.Sprintf("%s-%s-%.6x", filepath.Base(l.folder), l.Version, inputs.Sum(nil)))
	return s, nil
}

func cacheDir() (string, error) {
	if dir := os.Getenv(CacheVariable); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("%w: set %s to a folder for libraries", err, CacheVariable)
	}
	return filepath.Join(dir, "lockcheck", "libraries"), nil
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// decode reads a file of JSON in the folder.
func (s *site) decode(name string, to any) error {
	text, err := os.ReadFile(s.path(name))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, to)
}

// installed returns the command of the adapter, or an error unless the installation is whole.
func (s *site) installed() (command []string, err error) {
	if err := s.decode(commandFile, &command); err != nil {
		return nil, err
	}
	return command, s.checkInventory()
}

// worksWithoutInventory reports whether an installation of an older lockcheck still works. Other processes may be using it.
func (s *site) worksWithoutInventory(ctx context.Context, command []string) bool {
	_, err := os.Stat(s.path(inventoryFile))
	return command != nil && errors.Is(err, os.ErrNotExist) && s.rehearse(ctx, command) == nil
}

// installInTurn waits for other processes that install the same, and installs unless one of them has.
func (s *site) installInTurn(ctx context.Context) ([]string, error) {
	turn, err := awaitTurn(ctx, s.dir+".lock")
	if err != nil {
		return nil, fmt.Errorf("%w: set %s to a folder for libraries", err, CacheVariable)
	}
	defer turn.Close()
	command, err := s.installed()
	switch {
	case err == nil:
		return command, nil
	case s.worksWithoutInventory(ctx, command):
		return command, s.writeInventory()
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	command, err = s.install(ctx)
	if err == nil {
		err = s.writeInventory()
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(s.dir))
	}
	text, _ := json.Marshal(command) // strings can always be encoded
	return command, s.write(File{commandFile, text})
}

// awaitTurn locks a file until the result is closed.
func awaitTurn(ctx context.Context, path string) (io.Closer, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	for {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return f, nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) || !sleep.For(ctx, 100*time.Millisecond) {
			return nil, errors.Join(err, f.Close())
		}
	}
}

func (s *site) install(ctx context.Context) ([]string, error) {
	e := ecosystems[s.Ecosystem]
	for _, tool := range e.tools {
		if err := toolchain.Installed(tool); err != nil {
			return nil, err
		}
	}
	what := cmp.Or(listed(s.Packages()), "the adapter of "+s.Name)
	fmt.Fprintf(s.progress, "installing %s (%s) into %s\n", what, s.Ecosystem, s.dir)
	if err := os.RemoveAll(s.dir); err != nil { // an interrupted installation may have left files
		return nil, err
	}
	for _, f := range s.files {
		if err := s.write(f); err != nil {
			return nil, err
		}
	}
	return e.install(ctx, s)
}

// listed returns the names and versions of packages, for a message.
func listed(packages []Package) string {
	var names []string
	for _, p := range packages {
		names = append(names, p.Name+" "+p.Version)
	}
	return strings.Join(names, ", ")
}

func (s *site) write(f File) error {
	path := s.path(f.Path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, f.Text, 0o644)
}

// run runs a tool in the folder, with further environment variables. The error has the first lines of its output.
func (s *site) run(ctx context.Context, env []string, command ...string) error {
	const mostLines = 12
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir = s.dir
	cmd.WaitDelay = time.Second
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	said := strings.TrimSpace(string(out))
	secrets := secret.Find(strings.Fields(said), os.Environ()) // the address of a registry may have a password
	lines := strings.Split(hidePaths(secrets.Hide(said)), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, "go: downloading ") })
	lines = lines[:min(len(lines), mostLines)]
	return fmt.Errorf("%s: %w\n  %s", filepath.Base(command[0]), err, strings.Join(lines, "\n  "))
}

var urlWithPath = regexp.MustCompile(`(https?://[^/\s]+/)[^\s"'<>]*[^\s"'<>:,.)]`)

// hidePaths masks the path of each URL, because some registries have their token there.
func hidePaths(text string) string { return urlWithPath.ReplaceAllString(text, "${1}"+secret.Mask) }

// checkVersion returns an error if the tool has installed another version than the requested one.
func (s *site) checkVersion(installed string) error {
	installed = strings.TrimPrefix(installed, "v")
	if installed == s.Version {
		return nil
	}
	return fmt.Errorf("%s chose %s %s in place of %s: give an exact version, as in %s@%[3]s", s.Ecosystem, s.Package, installed, s.Version, s.Name)
}

// unavailable explains the failure of the tool that fetches the packages.
func (s *site) unavailable(err error) error {
	return fmt.Errorf("cannot install %s. Check that each version exists, and that the tool reaches its registry.\n%w", listed(s.Packages()), err)
}

// misfit explains why the adapter could not be compiled or started.
func (s *site) misfit(err error) error {
	return fmt.Errorf("the adapter does not fit %s %s. %s\n%w", s.Package, s.Version, s.adviceToCopy(), err)
}
