package secret

import (
	"fmt"
	"testing"
)

func TestACollectionHidesLikeASet(t *testing.T) {
	var args []string
	var c Collection
	for i := range 300 {
		args = append(args, fmt.Sprintf("password=session-%d-of-many", i))
	}
	args = append(args, "password=ada", "password=a b&c")
	for _, arg := range args {
		c.Add(Find([]string{arg}, nil))
	}
	known := Find([]string{"password=earlier-one"}, nil)
	for _, text := range []string{"", "ad", "got session-17-of-many, earlier-one and session-299-of-many", "ada adapts", "x=a+b%26c"} {
		if got, want := c.With(known, text).Hide(text), Union(known, Find(args, nil)).Hide(text); got != want || len(text) > 2 && got == text {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestPiecesBesideAnEllipsisAreMasked(t *testing.T) {
	set := Find([]string{"password=made-up-0123456789", "password=made-up-otherwise"}, nil)
	var c Collection
	c.Add(set)
	for text, want := range map[string]string{
		"LINE 1: ...23456789', 'made-up-0...": "LINE 1: ...xxxxx', 'xxxxx...",
		"made-up-oth… and …herwise":           "xxxxx… and …xxxxx",
		"made... made-up-9... ......":         "made... made-up-9... ......",
	} {
		for _, s := range []Set{set, c.With(Set{}, text)} {
			if got := s.Hide(text); got != want {
				t.Errorf("%q becomes %q, want %q", text, got, want)
			}
		}
	}
}
