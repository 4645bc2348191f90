package library

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/clients"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// entry is a manifest, or a part of one. A part inherits the fields that it leaves out.
type entry struct {
	Lock  `yaml:",inline"`
	Locks []yaml.Node `yaml:"locks"` // the locks of a library that has several
	Older []yaml.Node `yaml:"older"` // what differs for older versions, the newest first
	Below string      `yaml:"below"` // in a part of Older: the first version to which it does not apply
}

// with returns the entry with the fields of a part.
func (e entry) with(part yaml.Node) entry {
	err := part.Decode(&e)
	e.must(err)
	return e
}

// must panics after an error, because the manifests are part of the program.
func (e entry) must(err error) {
	if err != nil {
		panic(fmt.Sprintf("the manifest in %s: %v", e.folder, err))
	}
}

// at returns the lock at a version.
func (e entry) at(version string) Lock {
	for _, part := range e.Older {
		if older := e.with(part); Compare(version, older.Below) < 0 {
			e = older
		}
	}
	if version != e.Version {
		e.Expected = nil
		e.Crash = ""
		e.Variants = withoutExpected(e.Variants)
	}
	e.Version = version
	return e.Lock
}

var catalogue = sync.OnceValue(func() (all []entry) {
	for _, file := range clients.Manifests() {
		folder := path.Dir(file)
		whole := entry{Lock: Lock{Name: path.Base(folder), folder: folder}}
		text, err := clients.Source(file)
		whole.must(err)
		whole.must(yaml.Unmarshal(text, &whole))
		if len(whole.Locks) == 0 {
			all = append(all, whole)
		}
		for _, part := range whole.Locks {
			all = append(all, whole.with(part))
		}
	}
	return all
})

// All returns the locks at their default versions. The usual lock of a library comes before its others.
func All() []Lock {
	var all []Lock
	for _, e := range catalogue() {
		all = append(all, e.at(e.Version))
	}
	return all
}

// Names returns the names of the locks, in the order of [All].
func Names() []string {
	var names []string
	for _, e := range catalogue() {
		names = append(names, e.Name)
	}
	return names
}

// exactVersion admits no range, tag, path or option, so a version is safe in commands and files.
var exactVersion = regexp.MustCompile(`^[0-9][0-9A-Za-z._+-]{0,99}$`)

// Find returns the lock that NAME or NAME@VERSION stands for.
func Find(text string) (Lock, error) {
	name, version, hasVersion := strings.Cut(strings.TrimSpace(text), "@")
	i := slices.Index(Names(), strings.ToLower(name))
	if i < 0 {
		return Lock{}, registry.OneOf("library", name, Names())
	}
	e := catalogue()[i]
	if !hasVersion {
		return e.at(e.Version), nil
	}
	version = strings.TrimPrefix(version, "v")
	switch {
	case e.Version == "":
		return Lock{}, fmt.Errorf("lockcheck cannot choose the version of %s: leave out the version", e.Name)
	case !exactVersion.MatchString(version):
		return Lock{}, fmt.Errorf("%q is not an exact version: write one as in %v", version, e.Lock)
	case Compare(version, e.Since) < 0:
		return Lock{}, fmt.Errorf("the adapter of %s needs version %s or later. %s", e.Name, e.Since, e.adviceToCopy())
	}
	return e.at(version), nil
}

func (l Lock) adviceToCopy() string {
	return fmt.Sprintf("Choose another version, or change a copy of the adapter: lockcheck init --library %s --copy", l.Name)
}

var releaseNumbers = regexp.MustCompile(`^(\d*)\.?(\d*)\.?(\d*)`)

// Compare orders versions by their first three numbers, so a pre-release counts as its release.
func Compare(a, b string) int {
	first := releaseNumbers.FindStringSubmatch(a)[1:]
	second := releaseNumbers.FindStringSubmatch(b)[1:]
	return slices.CompareFunc(first, second, func(a, b string) int {
		x, _ := strconv.Atoi(a) // a missing number is 0
		y, _ := strconv.Atoi(b)
		return cmp.Compare(x, y)
	})
}
