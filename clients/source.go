// Package clients embeds the files of this folder that lockcheck writes or builds: the
// adapters, the starter locks, the catalogue of libraries and the client of the backend kubernetes.
package clients

import (
	"embed"
	"errors"
	"io/fs"
)

// Embedding cannot reach into the modules go and kubernetes, so the folder copies has their
// files once more. TestCopiesAreUpToDate compares them.
//
//go:generate go test -run TestCopiesAreUpToDate -update
//go:embed python/adapter.py python/my_lock.py node/adapter.js node/my-lock.js
//go:embed java/Adapter.java java/MyLock.java shell/adapter.sh shell/my-lock.sh copies libraries
//go:embed python/redis_lock.py python/postgres_lock.py shell/etcdctl.sh
//go:embed node/advisory-lock.js node/bullmq.js node/consul.js node/mongodb-lock.js node/*redis*.js node/*redlock*.js
var files embed.FS

// Source returns an embedded file, given its path in this folder, such as "python/adapter.py".
func Source(path string) ([]byte, error) {
	text, err := files.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return files.ReadFile("copies/" + path + ".txt")
	}
	return text, err
}

// Manifests returns the paths of the manifests in the catalogue of libraries, for [Source].
func Manifests() []string {
	paths, _ := fs.Glob(files, "libraries/*/library.yaml") // the pattern is valid
	return paths
}
