package main

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// breaks returns the sorted incompatible changes to the internal types that old exposes, in the format of apidiff.
// The successor of such a type is the type that now has its place in the API, whatever its name and package.
func breaks(old, now module) []string {
	c := comparison{module: old.path, seen: map[[2]string]bool{}, breaks: map[string]bool{}}
	for path, p := range old.public {
		successor := now.public[path]
		if successor == nil {
			continue
		}
		for _, name := range p.Scope().Names() {
			if o, n := p.Scope().Lookup(name), successor.Scope().Lookup(name); o.Exported() && n != nil {
				c.corresponds(o.Type(), n.Type()) // apidiff reports a difference at this level
			}
		}
	}
	return slices.Sorted(maps.Keys(c.breaks))
}

// comparison walks the types of two versions side by side.
type comparison struct {
	module string
	seen   map[[2]string]bool // an old type and its successor
	breaks map[string]bool
}

// corresponds reports whether two types are the same but for the names of internal types. It compares the
// members of each type of the module that it meets.
func (c *comparison) corresponds(old, now types.Type) bool {
	old, now = types.Unalias(old), types.Unalias(now)
	if named, ok := old.(*types.Named); ok && strings.HasPrefix(pathOf(named.Obj().Pkg()), c.module+"/") {
		c.compareMembers(named, now)
		if isInternal(named.Obj().Pkg()) {
			return true
		}
	}
	oldForm, oldParts := split(old)
	form, parts := split(now)
	if oldForm != form || len(oldParts) != len(parts) {
		return false
	}
	same := true
	for i := range parts {
		same = c.corresponds(oldParts[i], parts[i]) && same
	}
	return same
}

func (c *comparison) compareMembers(old *types.Named, now types.Type) {
	pair := [2]string{old.String(), now.String()}
	if c.seen[pair] {
		return
	}
	c.seen[pair] = true
	had, has := members(old), members(now)
	for name, was := range had {
		if is := has[name]; is == nil {
			c.report(old, "."+name+": removed")
		} else if !c.corresponds(was.Type(), is.Type()) || isField(was) && !isField(is) {
			c.report(old, "."+name+": "+changed(was.Type(), is.Type()))
		}
	}
	switch was, is := old.Underlying(), now.Underlying(); {
	case isStruct(was) && isStruct(is):
	case types.IsInterface(was) && types.IsInterface(is):
		for name := range has {
			if had[name] == nil { // a program's implementation lacks the method
				c.report(old, "."+name+": added")
			}
		}
	case !c.corresponds(was, is):
		c.report(old, ": "+changed(old, is))
	}
}

// report records a change to an internal type. apidiff reports the changes to other types.
func (c *comparison) report(t *types.Named, change string) {
	if p := t.Obj().Pkg(); isInternal(p) {
		c.breaks[fmt.Sprintf("- .%s.%s%s", strings.TrimPrefix(p.Path(), c.module), t.Obj().Name(), change)] = true
	}
}

func changed(old, now types.Type) string {
	return fmt.Sprintf("changed from %s to %s", types.TypeString(old, (*types.Package).Name), types.TypeString(now, (*types.Package).Name))
}
