package learn

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record"
)

// Inconclusive formats an error which means that the test can have no verdict. The format may use %w.
func Inconclusive(format string, args ...any) error {
	return record.Inconclusive(fmt.Errorf(format, args...))
}

// disagreement is the error for two serial runs that sent the same requests and had different results.
type disagreement struct{ difference string }

func (d disagreement) Error() string { return "serial runs disagree: " + d.difference }

// Disagree returns the error for serial runs that differ. The message names the likely obstacle and a remedy.
func (m *Model) Disagree(difference string) error {
	err := disagreement{difference: difference}
	if broker := m.Backlog.broker(); broker != "" {
		return Inconclusive("%w. The obstacle may be %s: lockcheck cannot read or restore its messages, "+
			"so one from an earlier run can arrive late. Drain it with --reset", err, broker)
	}
	obstacle := m.rules.obstacle
	if m.Memory.Fresh {
		obstacle = m.rules.obstacleIfFresh
	}
	return Inconclusive("%w. %s. Turn that off, clear it with --reset, or name the data with --ignore", err, obstacle)
}

// DifferenceIn returns the difference that [Model.Disagree] has put into err, or "" for any other error.
func DifferenceIn(err error) string {
	d, _ := errors.AsType[disagreement](err)
	return d.difference
}

// ErrNoEffect means that a recorded request has no visible effect, so no race of that request could be detected.
var ErrNoEffect = errors.New("changes nothing that lockcheck compares")

// provesNothing returns the error for a request or an item without a visible effect. The message begins with subject.
func (m *Model) provesNothing(subject, advice string) error {
	hints := []string{advice + ". For data in other stores, add --invariant"}
	hints = append(hints, m.Filter.Omissions().Lines()...)
	return Inconclusive("%s changes nothing that lockcheck compares, so a pass would prove nothing. %s",
		subject, strings.Join(hints, "; "))
}
