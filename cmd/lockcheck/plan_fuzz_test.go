package main

import (
	"slices"
	"testing"
	"unicode/utf8"

	"github.com/lockcheck/lockcheck/internal/run"
)

// FuzzSplitCommand checks that any --client value gives arguments or an error,
// and that the value in a printed command gives the same arguments.
func FuzzSplitCommand(f *testing.F) {
	for _, s := range []string{"", "./my-lock", "python3 my_lock.py; rm x", `["./my lock", "a b"]`, `[]`, `[1]`, "[", `java -cp 'a:lib/*' Main`, `x "'a'" ''`, `["x", "'a", "b'"]`, `'[x'`, `''`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		args, err := splitCommand(s)
		if err != nil && len(args) > 0 {
			t.Errorf("%q gives both %q and %v", s, args, err)
		}
		if err != nil || !utf8.ValidString(s) {
			return
		}
		printed := run.JoinCommand(args)
		if again, err := splitCommand(printed); err != nil || !slices.Equal(again, args) {
			t.Errorf("%q is printed as %s, which gives %q, %v", args, printed, again, err)
		}
	})
}
