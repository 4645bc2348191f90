package opinion

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// state is a correct lock after some grants. For a fixed order of grants, it is enough to make each grant as
// early as possible. So the state needs only that schedule, and the model is deterministic.
type state struct {
	now     int64    // the earliest instant of the last grant
	token   int64    // the last one
	holders []holder // ordered by until
}

// holder is a grant that keeps others out until some time.
type holder struct {
	grant *spec.Grant
	until int64
}

// model returns the lock as a model for porcupine. The tokens must rise above token.
func (c *Case) model(token int64) porcupine.Model {
	return porcupine.Model{
		Init: func() any { return state{token: token} },
		Step: func(before, input, _ any) (bool, any) { return c.step(before.(state), input.(*spec.Grant)) },
		Equal: func(x, y any) bool {
			a := x.(state)
			b := y.(state)
			return a.now == b.now && a.token == b.token && slices.Equal(a.holders, b.holders)
		},
		DescribeOperation: func(input, _ any) string { return c.describeGrant(input.(*spec.Grant)) },
		DescribeState:     func(s any) string { return c.describeState(s.(state)) },
	}
}

// step makes a grant at the first instant at which the lock has room, and reports whether that is before its answer.
func (c *Case) step(s state, g *spec.Grant) (bool, state) {
	s.now = max(s.now, g.Call)
	for len(s.holders) > 0 && (s.holders[0].until <= s.now || c.full(s.holders, g)) {
		s.now = max(s.now, s.holders[0].until)
		s.holders = s.holders[1:]
	}
	fences := c.question.tokens() && g.Fences()
	if s.now > g.Ret || fences && g.Token <= s.token {
		return false, s
	}
	if fences {
		s.token = g.Token
	}
	if until := c.until(g, s.now); until > s.now && c.question.exclusive() {
		s.holders = withHolder(s.holders, holder{g, until})
	}
	return true, s
}

// full reports whether the holders leave no room for a grant. A client counts once.
func (c *Case) full(holders []holder, g *spec.Grant) bool {
	rivals := make([]int32, 0, 4)
	for _, h := range holders {
		if h.grant.Excludes(g) && !slices.Contains(rivals, h.grant.Process) {
			rivals = append(rivals, h.grant.Process)
		}
	}
	return len(rivals) >= c.lock.Permits()
}

// withHolder returns a copy of holders with one more, and without those that the new one makes redundant.
func withHolder(holders []holder, added holder) []holder {
	all := slices.DeleteFunc(slices.Concat(holders, []holder{added}), func(h holder) bool {
		return h.until < added.until && h.grant.Process == added.grant.Process && h.grant.Reader == added.grant.Reader
	})
	slices.SortFunc(all, func(x, y holder) int {
		return cmp.Or(cmp.Compare(x.until, y.until), cmp.Compare(x.grant.Call, y.grant.Call))
	})
	return all
}

func (c *Case) describeGrant(g *spec.Grant) string {
	text := "granted to " + c.lock.Processes[g.Process]
	if g.Reader {
		text += " as a reader"
	}
	if g.Fences() {
		text += fmt.Sprintf(" with token %d", g.Token)
	}
	return text
}

func (c *Case) describeState(s state) string {
	var names []string
	for _, h := range s.holders {
		name := c.lock.Processes[h.grant.Process]
		if h.until <= c.lock.End() {
			name += fmt.Sprintf(" until %.3f ms", float64(h.until)/1e6)
		}
		names = append(names, name)
	}
	if names == nil {
		return "free"
	}
	return "held by " + strings.Join(names, ", ")
}
