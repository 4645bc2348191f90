package process

import (
	"slices"
	"strings"
	"testing"
)

func TestEachLineGivesPlainTextOfBoundedLength(t *testing.T) {
	var got []string
	eachLine(strings.NewReader("\x1b[1;32mwork\x1b[0m\r\n"+strings.Repeat("x", 3*longestLine)+"\nlast"), func(line string) { got = append(got, line) })
	if want := []string{"work", strings.Repeat("x", longestLine), "last"}; !slices.Equal(got, want) {
		t.Errorf("got %d lines: %.40q", len(got), got)
	}
}
