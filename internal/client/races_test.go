package client

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/record"
)

// testdata/race.txt is the standard error of the adapter of redsync 4.13.0, with shorter paths.
func TestADataRaceIsRecordedHoweverItsReportArrives(t *testing.T) {
	log, err := os.ReadFile("testdata/race.txt")
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1, 100, len(log)} {
		var races []record.Race
		rec := history.NewRecorder(nopCloser{new(bytes.Buffer)})
		rec.Watch(func(e history.Event) {
			races = append(races, record.Race{})
			if err := json.Unmarshal(e.Value, &races[len(races)-1]); err != nil {
				t.Error(err)
			}
		})
		reader := &raceReader{client: "A", rec: rec}
		for piece := range slices.Chunk(log, size) {
			_, _ = reader.Write(piece) // it never fails
		}
		if err := rec.Close(); err != nil {
			t.Fatal(err)
		}
		if len(races) != 1 || races[0].Function() != "redsync.randomPools.func1" {
			t.Fatalf("pieces of %d bytes give %+v", size, races)
		}
		for _, a := range races[0].Accesses {
			if len(a.Stack) < 3 || bytes.ContainsRune(record.Encode(a), '/') {
				t.Errorf("the stack is %q", a.Stack)
			}
		}
	}
}

type nopCloser struct{ *bytes.Buffer }

func (nopCloser) Close() error { return nil }

func TestARaceIsNamedByAFunctionOutsideTheStandardLibrary(t *testing.T) {
	for _, c := range []struct{ function, place, want string }{
		{"math/rand.(*Rand).Shuffle", "/go/src/math/rand/rand.go:1", ""},
		{"runtime.mapassign", "runtime/map.go:1", ""},
		{"main.(*lock).Acquire", "/src/main/main.go:1", "main.lock.Acquire"},
		{"mylock/table.Put[go.shape.struct { a/b.C }]", "/app/table/table.go:1", "table.Put"},
		{"github.com/go-redsync/redsync/v4.(*Mutex).Lock.func1", "/mod/mutex.go:1", "redsync.Mutex.Lock.func1"},
	} {
		accesses := accessesIn([]string{"Write at 0x1 by goroutine 7:", "  " + c.function + "()", "      " + c.place + " +0x1"})
		if len(accesses[0].Stack) != 1 || accesses[0].In != c.want {
			t.Errorf("%s gives %+v, want %q", c.function, accesses, c.want)
		}
	}
}
