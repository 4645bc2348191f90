// Package registry stores things under the names that users type.
package registry

import (
	"fmt"
	"maps"
	"slices"
)

// Registry holds things of one kind by name. Create it with New; the zero value is not
// usable. Call Register only from init functions. Afterwards the registry is read-only,
// and several goroutines may read it.
type Registry[T any] struct {
	kind  string
	all   map[string]T
	final map[string]bool // names that are taken by more than a fallback
}

// New returns an empty registry. kind is what messages call the things in it, such as
// "backend".
func New[T any](kind string) *Registry[T] {
	return &Registry[T]{kind: kind, all: map[string]T{}, final: map[string]bool{}}
}

// Register adds a thing. It panics if the name is taken, since that is a
// mistake in the program.
func (r *Registry[T]) Register(name string, thing T) {
	if r.final[name] {
		panic(r.kind + " " + name + " is registered twice")
	}
	r.all[name], r.final[name] = thing, true
}

// RegisterFallback adds a thing that counts only if Register is never called with its name.
func (r *Registry[T]) RegisterFallback(name string, thing T) {
	if !r.final[name] {
		r.all[name] = thing
	}
}

// Names returns all names, sorted.
func (r *Registry[T]) Names() []string { return slices.Sorted(maps.Keys(r.all)) }

// Find returns the thing registered under name, or an error that lists the
// known names.
func (r *Registry[T]) Find(name string) (T, error) {
	return r.all[name], OneOf(r.kind, name, r.Names())
}

// OneOf returns nil if name is one of names, else an error that helps to find the right
// one. kind is what the message calls them, such as "backend".
func OneOf(kind, name string, names []string) error {
	if slices.Contains(names, name) {
		return nil
	}
	return fmt.Errorf("unknown %s %q%s", kind, name, Hint(name, names))
}
