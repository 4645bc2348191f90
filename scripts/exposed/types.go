package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/types/typeutil"
)

// members returns the exported fields and methods of a variable of a type, the promoted ones included.
func members(t types.Type) map[string]types.Object {
	names := fieldNames(t, map[*types.Struct]bool{})
	for _, method := range typeutil.IntuitiveMethodSet(t, nil) {
		names = append(names, method.Obj().Name())
	}
	all := map[string]types.Object{}
	for _, name := range names {
		if member, _, _ := types.LookupFieldOrMethod(t, true, nil, name); member != nil && member.Exported() {
			all[name] = member
		}
	}
	return all
}

// fieldNames returns the names of the fields of a struct, and of the structs that it embeds.
func fieldNames(t types.Type, seen map[*types.Struct]bool) (names []string) {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		t = pointer.Elem()
	}
	s, ok := t.Underlying().(*types.Struct)
	if !ok || seen[s] {
		return nil
	}
	seen[s] = true
	for field := range s.Fields() {
		if names = append(names, field.Name()); field.Embedded() {
			names = append(names, fieldNames(field.Type(), seen)...)
		}
	}
	return names
}

// split takes a type apart. Two types are the same if their forms and their parts are.
func split(t types.Type) (form string, parts []types.Type) {
	switch t := t.(type) {
	case *types.Named:
		return pathOf(t.Obj().Pkg()) + t.Obj().Name(), slices.Collect(t.TypeArgs().Types())
	case *types.Pointer:
		return "*", []types.Type{t.Elem()}
	case *types.Slice:
		return "[]", []types.Type{t.Elem()}
	case *types.Array:
		return fmt.Sprintf("[%d]", t.Len()), []types.Type{t.Elem()}
	case *types.Chan:
		return fmt.Sprint("chan ", t.Dir()), []types.Type{t.Elem()}
	case *types.Map:
		return "map", []types.Type{t.Key(), t.Elem()}
	case *types.Signature:
		return fmt.Sprint("func ", t.Variadic()), []types.Type{t.Params(), t.Results()}
	case *types.Tuple:
		for v := range t.Variables() {
			parts = append(parts, v.Type())
		}
		return "()", parts
	case *types.Struct:
		for field := range t.Fields() {
			form, parts = form+" "+field.Name(), append(parts, field.Type())
		}
		return "struct" + form, parts
	case *types.Interface:
		for method := range t.Methods() {
			form, parts = form+" "+method.Name(), append(parts, method.Type())
		}
		return "interface" + form, parts
	}
	return t.String(), nil
}

// pathOf returns the path of a package with a final slash, or "" for the package of a predeclared type.
func pathOf(p *types.Package) string {
	if p == nil {
		return ""
	}
	return p.Path() + "/"
}

func isInternal(p *types.Package) bool { return strings.Contains(pathOf(p), "/internal/") }

func isField(member types.Object) bool {
	_, ok := member.(*types.Var)
	return ok
}

func isStruct(t types.Type) bool {
	_, ok := t.(*types.Struct)
	return ok
}
