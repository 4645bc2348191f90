// Package replicas plays stories with two copies of a service, a job, a worker or a scheduler. It keeps the servers
// from story to story, and restores their data. It only experiments and observes: package learn draws the conclusions.
package replicas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/services/judge/oracle"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/tour"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/stack"
	"github.com/lockcheck/lockcheck/internal/stage"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Setting is what all stories of a test have in common.
type Setting struct {
	Config *program.Config // the program under test; it runs as the copies A and B
	// Tell shows a line to the user. If it is nil, the line goes to standard error.
	Tell func(line string)
	// Images are those of the compose file in Config. If it is nil, the player builds them when it needs them.
	Images *stack.Images
	// Tried is called when the program has shown which files it writes, perhaps more than once. It may be nil.
	Tried func()
	// Inquiry goes into the history of each story, unless it is nil. It is for the replay of a finding.
	Inquiry *servicelog.Inquiry
	// Witness may be nil.
	Witness Witness
}

// Witness gets everything that a player passes to its model, in order.
type Witness interface {
	Learnt(learn.Observation)
	// Recorded gets the requests of an application's tests, and Replayed each of them that is sent again alone.
	Recorded(Recording, []*tour.Exchange)
	Replayed(index int, s tour.Sighting)
	// Played gets each story, which is nil if it sent no request. failure is nil if the story has reached its
	// end, or if the model has stopped it.
	Played(moves []scenarios.Move, story *oracle.Story, failure error)
}

// Pace has the settings that may change from story to story.
type Pace struct {
	// Hurry ends leases early where the servers allow that, instead of waiting for them.
	Hurry bool
	// Takeover is the longest time that a worker or a scheduler has needed to take over after a kill, or 0.
	Takeover time.Duration
	// Abort ends the story when it is closed. It may be nil.
	Abort <-chan struct{}
}

// Player plays the stories of one test, one at a time. Before the first, it makes the experiments for the model.
// On a kept stage, the caller must close it before the stage.
type Player struct {
	Setting
	Pace
	session *session // nil before the first story
}

// Faults implements run.Player.
func (*Player) Faults(*scenarios.Scenario) (all []scenarios.FaultUse) {
	for _, kind := range []string{worklog.Reset, worklog.Freeze, worklog.Terminate, worklog.Kill, worklog.KillMain} {
		all = append(all, scenarios.FaultUse{Fault: kind, On: []string{First}})
	}
	return all
}

// Play implements run.Player.
func (p *Player) Play(ctx context.Context, on *stage.Stage, sc *scenarios.Scenario) (err error) {
	if !on.Kept {
		defer func() { err = errors.Join(err, p.Close()) }()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func(abort <-chan struct{}) {
		select {
		case <-abort:
			cancel()
		case <-ctx.Done():
		}
	}(p.Abort)
	meeting, moves := splitMeeting(sc.Moves)
	if p.session == nil {
		p.session = newSession(ctx, p.Setting, on)
	} else {
		p.session.trouble = trouble{ctx: ctx}
	}
	s := p.session
	s.turnTo(meeting)
	for i := range moves { // the traffic has masked commands, and a stored story may not
		moves[i].At.Command = s.rig.Hide(moves[i].At.Command)
	}
	if s.awaitTimerOf(moves) {
		s.turnTo(meeting)
	}
	observed := newStory(s, p.Pace, moves).play()
	if observed != nil && observed.Incidents != nil {
		s.forgetUnasked()
	}
	if observed != nil && s.learnTimer() { // that timer may have worked during the story
		s.fail(oracle.Missed("%v", errTimer))
	}
	s.conclude(sc.Moves, observed)
	if p.Inquiry != nil {
		record.Note(on.Events, history.Event{F: servicelog.InquiryEvent, Value: record.Encode(p.Inquiry)})
	}
	return s.masked(s.err)
}

// turnTo makes the model of a meeting, unless its name is "".
func (s *session) turnTo(meeting string) {
	if app, records := s.driver.(*application); records && meeting != "" {
		app.meet(meeting)
	} else if meeting != "" {
		s.fail(fmt.Errorf("the move %s-%s names recorded requests, and this test has none", From, meeting))
	}
}

// splitMeeting returns the name of the meeting that a story belongs to, or "", and its other moves.
func splitMeeting(moves []scenarios.Move) (meeting string, rest []scenarios.Move) {
	if len(moves) > 0 && strings.HasPrefix(moves[0].Name, From+"-") {
		meeting, moves = strings.TrimPrefix(moves[0].Name, From+"-"), moves[1:]
	}
	return meeting, slices.Clone(moves)
}

// CanPlay reports whether a story can follow the last one on the same stage. A story must have been played.
// A stage with recorded requests is never given up, because only it has their data.
func (p *Player) CanPlay() bool {
	return (!p.session.spent || p.Config.Records()) && p.session.unlearnt == nil
}

// Result is what a player knows after a story.
type Result struct {
	learn.Knowledge
	Notes    []string // see [learn.Model.Notes]
	Unlearnt error    // why there is no model, or nil
	Missed   bool     // see [oracle.ErrMissed]
	Failure  error    // why the story has not reached its end, or nil
	Logs     Logs     // only if there is no model, or before the first meeting
	// Itinerary is the zero value unless the requests are recorded.
	Itinerary Itinerary
}

// Result returns the result of the last story.
func (p *Player) Result() Result {
	s := p.session
	r := Result{Knowledge: s.model.Knowledge, Notes: s.model.Notes().Lines(), Unlearnt: s.masked(s.unlearnt), Missed: errors.Is(s.err, oracle.ErrMissed)}
	app, records := s.driver.(*application)
	if r.Failure = s.masked(s.err); records {
		r.Itinerary, r.Unread = app.Itinerary, slices.Concat(r.Unread, app.unread())
	}
	if r.Unlearnt != nil || records && !app.hasMet {
		r.Logs = s.logs()
	}
	return r
}

// Close ends the copies, and writes their logs into the stage's folder. A further story starts new copies.
func (p *Player) Close() (err error) {
	if p.session != nil {
		err, p.session = p.session.rig.Close(), nil
	}
	return err
}
