package services

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/replicas"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/reports"
)

// applications has the subjects whose requests come from their own tests.
var applications = family{name: "applications", folder: "applications/*.yaml", choose: chooseCase, needs: needApplication, goesOn: true, subjects: []subject{
	{"boxoffice", "", reports.Violation, `redeem.*tickets.*check-in and POST /tickets/.id./refund$`},
	{"worker", "overtake", reports.Violation, `accounts.balance.* by POST /spend.*by POST /cancel and POST /release`},
	{"django", "overtake,reset", reports.Violation, `^damage .* by POST /books/.id./borrow`},
}}

func needApplication(t *testing.T, c *program.Config) {
	switch c.Name {
	case "boxoffice":
		if out, err := exec.Command("go", "build", "-o", "../../../bin/", "../../../examples/services/boxoffice").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	case "library":
		if exec.Command("/usr/bin/python3", "-c", "import django").Run() != nil {
			t.Skip("needs python3-django")
		}
	}
}

// testRun is the line of a recording with the requests of the tests.
type testRun struct {
	Requests  int
	Failure   string `json:",omitempty"`
	Exchanges []storedExchange
}

type storedExchange struct {
	request.Recorded
	Status   int
	Sent     time.Time
	Calls    servicelog.Calls
	Changes  []tour.Change
	Pending  []int  `json:",omitempty"`
	Obstacle string `json:",omitempty"`
}

// replayed is the line for one of those requests that was sent again alone.
type replayed struct {
	Index int
	tour.Sighting
}

func (r *recorder) Replayed(index int, s tour.Sighting) { r.add(replayed{index, s}) }

func (r *recorder) Recorded(recording replicas.Recording, exchanges []*tour.Exchange) {
	stored := testRun{Requests: recording.Requests, Failure: recording.Failure}
	for _, e := range exchanges {
		x := storedExchange{Recorded: e.Recorded, Status: e.Status, Sent: e.Sent, Calls: e.Calls, Changes: e.Changes(), Obstacle: e.Obstacle}
		for _, pending := range e.Pending {
			x.Pending = append(x.Pending, slices.Index(exchanges, pending))
		}
		stored.Exchanges = append(stored.Exchanges, x)
	}
	r.add(stored)
}

func itineraryOf(c *program.Config, recording []any) (it replicas.Itinerary) {
	var exchanges []*tour.Exchange
	replays := map[int][]tour.Sighting{}
	for _, value := range recording {
		switch v := value.(type) {
		case replayed:
			replays[v.Index] = append(replays[v.Index], v.Sighting)
		case testRun:
			it.Recording = replicas.Recording{Requests: v.Requests, Failure: v.Failure}
			for _, x := range v.Exchanges {
				e := &tour.Exchange{Recorded: x.Recorded, Status: x.Status, Sent: x.Sent, Calls: x.Calls, Changes: func() []tour.Change { return x.Changes }, Obstacle: x.Obstacle}
				for _, i := range x.Pending {
					e.Pending = append(e.Pending, exchanges[i])
				}
				exchanges = append(exchanges, e)
			}
		}
	}
	it.Tour = tour.New(exchanges, strings.Clone)
	it.Survey(it.Kinds, c.Lingering(), func(e *tour.Exchange, _ time.Duration) tour.Sighting {
		next := replays[e.Place()][0]
		replays[e.Place()] = replays[e.Place()][1:]
		return next
	})
	it.Meetings = it.Tour.Meetings(it.Kinds)
	return it
}

// summaryOf returns what a terminal shows at the end of a test.
func summaryOf(result *explore.Result) string {
	s := &summary.Summary{Program: "application"}
	for _, f := range result.Findings {
		s.Add(f.Run)
	}
	s.Conclude(result)
	return regexp.MustCompile(`\S*/Test\S*`).ReplaceAllString(s.Text(""), "FOLDER")
}

func TestRecordedApplications(t *testing.T) {
	for _, one := range applications.subjects {
		t.Run(one.name, func(t *testing.T) {
			x := instance{&applications, one}
			if *records {
				witness := &recorder{}
				runTest(t, true, func(ctx context.Context, test *explore.Test) error {
					s := newSearch(test)
					return s.onLanes(ctx, replicas.Setting{Witness: witness}, func() error { return s.runApplication(ctx) })
				}, x.spec(t, true))
				if err := witness.save(x.file() + ".jsonl.gz"); err != nil {
					t.Fatal(err)
				}
			}
			var recorded *rerun
			result := runTest(t, true, func(ctx context.Context, test *explore.Test) error {
				s := newSearch(test)
				recorded = newRerun(test, readRecording(t, x.file()+".jsonl.gz", slices.Clone))
				s.theatre = recorded
				return s.runApplication(ctx)
			}, x.spec(t, false))
			lines := []string{"# routes"}
			for _, r := range result.Totals[0].Routes {
				lines = append(lines, fmt.Sprintf("%s: %s, %d stories", r.Name, r.Result, r.Stories))
			}
			lines = slices.Concat(lines, []string{"# plans and verdicts"}, recorded.played, []string{"# result: " + string(result.Status())})
			for _, f := range result.Findings {
				lines = append(lines, f.Run.Story().String(), causeOf(f.Run))
			}
			got := strings.Join(append(lines, "# summary", summaryOf(result)), "\n")
			if want, err := os.ReadFile(x.file() + ".txt"); *updates {
				if err := os.WriteFile(x.file()+".txt", []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if got != string(want) {
				t.Errorf("the result differs from %s.txt (%v):\n%s", x.file(), err, got)
			}
			x.check(t, result)
		})
	}
}
