package moves

import (
	"reflect"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/scenarios"
)

func TestDrawnProgramsFitTheirLockAndSurviveTheirFile(t *testing.T) {
	for _, capabilities := range []string{"", "wait lease renew check reentrant actors durable", "wait lease keepalive shared cancel actors"} {
		l := lockWith(capabilities)
		threads := 0
		for n := range 100 {
			draw := Draw{Seed: 7, Number: n, Faulty: n%2 == 1, Large: n > 50}
			sc := l.Program(draw)
			threads = max(threads, len(sc.Clients))
			parsed, err := scenarios.Parse("story", scenarios.MovesFile(sc))
			if err == nil {
				err = Check(parsed)
			}
			if err != nil {
				t.Fatalf("%v\n%s", err, scenarios.MovesFile(sc))
			}
			p := ProgramOf(parsed)
			p.Line = 0
			if !reflect.DeepEqual(p, ProgramOf(l.Program(draw))) || l.lacks(p) != "" || (len(p.Faults) > 0) != draw.Faulty {
				t.Fatalf("a lock with %q has the story\n%s", capabilities, parsed.Source)
			}
		}
		if (threads == mostThreads) != strings.Contains(capabilities, "actors") {
			t.Errorf("a lock with %q gets up to %d threads", capabilities, threads)
		}
	}
}

func TestMistakesInAProgramHaveTheirLineAndARemedy(t *testing.T) {
	for move, want := range map[string]string{
		"{move: random-program}":                                "belong together",
		"{move: linger, program: {}}":                           "belong together",
		"{move: random-program, program: {keys: 513}}":          `"keys" is 513, and the limit is 512`,
		"{move: random-program, program: {operations: [wiat]}}": `unknown operation "wiat" in a program`,
		"{move: random-program, program: {faults: [fire]}}":     `unknown fault "fire" in a program`,
		"{move: random-program, program: {names: short}}":       `unknown kind of names "short" in a program`,
	} {
		sc, err := scenarios.Parse("story.yaml", []byte("name: x\nclients: [A, B, C]\nmoves:\n  - "+move))
		if err == nil {
			err = Check(sc)
		}
		if err == nil || !strings.Contains(err.Error(), "story.yaml:4") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", move, err)
		}
	}
}
