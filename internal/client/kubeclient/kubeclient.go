// Package kubeclient finds or builds the client of the backend kubernetes. That client is a
// program of its own, so that nothing else depends on client-go.
package kubeclient

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/lockcheck/lockcheck/clients"
)

// Program is the name of the client in lockcheck's archives.
const Program = "lockcheck-kubernetes"

// Advice tells users how to get the client.
const Advice = "copy " + Program + " from lockcheck's archive, or install Go from https://go.dev/dl"

// CacheDir returns the folder in the user's cache for programs that are not installed.
func CacheDir() string {
	return filepath.Join(cmp.Or(os.Getenv("XDG_CACHE_HOME"), filepath.Join(os.Getenv("HOME"), ".cache")), "lockcheck")
}

// Find returns the path of the client: beside this program, or in the cache. The path is "" if
// [Get] has to build it. The error wraps [exec.ErrNotFound] if that needs Go, which is missing.
func Find() (string, error) {
	files, err := sources()
	if err != nil {
		return "", err
	}
	places := []string{cached(files)}
	if own, err := os.Executable(); err == nil {
		if own, err = filepath.EvalSymlinks(own); err == nil {
			places = slices.Insert(places, 0, filepath.Join(filepath.Dir(own), Program))
		}
	}
	for _, path := range places {
		if _, err := exec.LookPath(path); err == nil {
			return path, nil
		}
	}
	if _, err := exec.LookPath("go"); err != nil {
		return "", missingError{}
	}
	return "", nil
}

type missingError struct{}

func (missingError) Error() string {
	return "no " + Program + " beside lockcheck, and no Go to build it"
}
func (missingError) Unwrap() error { return exec.ErrNotFound }

// Get is like [Find], but builds the client if necessary, and says so on progress. Several
// processes may call it at once: one builds, and the others wait.
func Get(progress io.Writer) (string, error) {
	if path, err := Find(); errors.Is(err, exec.ErrNotFound) {
		return "", fmt.Errorf("%w\ninstall it: %s", err, Advice)
	} else if path != "" || err != nil {
		return path, err
	}
	files, err := sources()
	if err != nil {
		return "", err
	}
	path := cached(files)
	if err := build(path, files, progress); err != nil {
		return "", fmt.Errorf("build the client for Kubernetes, which lockcheck's archives contain as %s: %w", Program, err)
	}
	return path, nil
}

// sources returns the files of the client, by path.
func sources() (files map[string][]byte, err error) {
	// The real go.mod of the adapter's module lists libraries that this client does not need.
	files = map[string][]byte{"go/go.mod": []byte("module github.com/lockcheck/lockcheck/clients/go\n\ngo 1.22\n")}
	for _, path := range []string{"go/adapter/adapter.go", "kubernetes/go.mod", "kubernetes/go.sum", "kubernetes/main.go"} {
		if files[path], err = clients.Source(path); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// cached returns the place of the client that is built from these files.
func cached(files map[string][]byte) string {
	hash := sha256.New()
	for _, path := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(hash, "%q %q\n", path, files[path])
	}
	return filepath.Join(CacheDir(), fmt.Sprintf("kubernetes-client-%s-%s-%.8x", runtime.GOOS, runtime.GOARCH, hash.Sum(nil)), Program)
}

// build compiles the files into the program at path, which appears only when it is complete.
func build(path string, files map[string][]byte, progress io.Writer) error {
	dir := filepath.Dir(path)
	if !filepath.IsAbs(dir) {
		return errors.New("there is no folder for the cache: set HOME or XDG_CACHE_HOME to an absolute path")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	fmt.Fprintf(progress, "building the client for Kubernetes into %s: the first time, Go downloads client-go and takes some minutes\n", dir)
	turn, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer turn.Close()
	if err := syscall.Flock(int(turn.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", dir, err)
	}
	if _, err := exec.LookPath(path); err == nil {
		return nil // another process has built it meanwhile
	}
	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, text, 0o644)); err != nil {
			return err
		}
	}
	cmd := exec.Command("go", "build", "-mod=readonly", "-buildvcs=false", "-ldflags=-s -w", "-o", path+".new", ".")
	cmd.Dir = filepath.Join(dir, "kubernetes")
	// The user's settings may be meant for a workspace or for another platform.
	cmd.Env = append(os.Environ(), "GOWORK=off", "GOOS="+runtime.GOOS, "GOARCH="+runtime.GOARCH)
	if out, err := cmd.CombinedOutput(); err != nil {
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		const shown = 5
		return fmt.Errorf("go build: %w\n%s", err, strings.Join(lines[max(0, len(lines)-shown):], "\n"))
	}
	return os.Rename(path+".new", path)
}
