package execstop

import (
	"fmt"
	"os"
)

// Portable is a Patch that another process of this program can apply. For example, only the
// keeper in a container can trace the server there, because the server is its child. The
// other process receives the files and creates a patch of the same kind from them.
type Portable interface {
	Patch
	// Kind returns the registered name of the kind, and an option.
	Kind() (name, option string)
	// Applied is called in this process after the other one applied the patch.
	Applied() error
}

var kinds = map[string]func(files []*os.File, option string) Patch{}

// RegisterKind registers a kind of Portable patches. newPatch creates a patch from the
// files and the option that another process sent. Call RegisterKind from init functions. It
// panics if the name is taken.
func RegisterKind(name string, newPatch func(files []*os.File, option string) Patch) {
	if _, taken := kinds[name]; taken {
		panic("patch " + name + " is registered twice")
	}
	kinds[name] = newPatch
}

// Unpack creates a patch from the parts of another process's Portable.
func Unpack(name, option string, files []*os.File) (Patch, error) {
	unpack, ok := kinds[name]
	if !ok {
		return nil, fmt.Errorf("this program has no patch %q", name)
	}
	return unpack(files, option), nil
}
