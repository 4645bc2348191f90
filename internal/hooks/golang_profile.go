package hooks

import (
	"fmt"
	"go/token"
	"os"
	"slices"
	"strings"
)

// This file reads Go's coverage profiles. golang.org/x/tools/cover would add a module to each user of locktest.

// profile has the blocks of one source file that have run.
type profile struct {
	file string // an import path, and the file's name
	ran  []block
}

// block goes from one line and column to another.
type block struct{ start, end [2]int }

// readProfiles reads what "go tool covdata textfmt" has written, by source file.
func readProfiles(path string) (map[string]*profile, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	profiles := map[string]*profile{}
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "mode: ") {
			continue
		}
		file, numbers, _ := strings.CutLast(line, ":")
		var b block
		var statements, runs int64
		if _, err := fmt.Sscanf(numbers, "%d.%d,%d.%d %d %d", &b.start[0], &b.start[1], &b.end[0], &b.end[1], &statements, &runs); err != nil {
			return nil, fmt.Errorf("the line %q of Go's coverage profile: %w", line, err)
		}
		if profiles[file] == nil {
			profiles[file] = &profile{file: file}
		}
		if runs > 0 {
			profiles[file].ran = append(profiles[file].ran, b)
		}
	}
	return profiles, nil
}

func (p *profile) hasRun(at token.Position) bool {
	place := []int{at.Line, at.Column}
	return slices.ContainsFunc(p.ran, func(b block) bool {
		return slices.Compare(b.start[:], place) <= 0 && slices.Compare(place, b.end[:]) < 0
	})
}
