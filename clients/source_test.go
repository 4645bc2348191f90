package clients_test

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/clients"
)

var update = flag.Bool("update", false, "rewrite the folder copies")

func TestCopiesAreUpToDate(t *testing.T) {
	paths := []string{"go/mylock/main.go", "kubernetes/go.mod", "kubernetes/go.sum"}
	for _, name := range []string{"etcd", "etcdrw", "goose", "goredis", "pgx", "redislock", "redsync", "rueidislock"} {
		paths = append(paths, "go/"+name+"/main.go")
	}
	for _, pattern := range []string{"go/adapter/*.go", "kubernetes/*.go"} {
		matches, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, slices.DeleteFunc(matches, func(path string) bool { return strings.HasSuffix(path, "_test.go") })...)
	}
	for _, path := range paths {
		original, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if *update {
			to := filepath.Join("copies", path+".txt")
			if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), os.WriteFile(to, original, 0o644)); err != nil {
				t.Fatal(err)
			}
		} else if embedded, err := clients.Source(path); err != nil || !bytes.Equal(embedded, original) {
			t.Errorf("the copy of %s differs (%v): run go generate ./clients", path, err)
		}
	}
}
