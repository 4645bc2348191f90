package race

import (
	"cmp"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

const deliberate = "If the answer is a deliberate refusal, give it the header Retry-After, or name it with --refused."

var errorRepairs = map[servicelog.ServerError]string{
	servicelog.UniqueViolation:      "Catch the error, and go on as after a check that has found the row. Or insert with `ON CONFLICT DO NOTHING` or `INSERT IGNORE`, and look at the result.",
	servicelog.SerializationFailure: "Retry the whole transaction after this error.",
}

// unhandledError explains a request or a copy that fails although the data is right. failedRun does that for a job.
func unhandledError(e *evidence) *finding {
	if h := e.Harm(); e.Kind == servicelog.Job || h == nil || h.Kind != servicelog.Error {
		return nil
	}
	failure := e.Failure()
	switch c := failure.Rejected; {
	case c == nil && failure.Crashed:
		return &finding{repair: fmt.Sprintf("The calls do not show the cause: see copy-%s.log.", failure.Copy)}
	case c == nil:
		return &finding{repair: fmt.Sprintf("The calls do not show the cause: see copy-%s.log. %s", failure.Copy, deliberate)}
	case c.ServerError() == servicelog.Deadlock:
		return &finding{
			fmt.Sprintf("Deadlock: each transaction waited for a lock of the other, so the server ended %s's %s.", c.Copy, quote(c)),
			"Lock rows in one order everywhere, such as by id, or retry the transaction after a deadlock.", calls{c},
		}
	default:
		return &finding{
			fmt.Sprintf("Error not handled: the server protected the data by rejecting %s's %s, and %[1]s failed on that.", c.Copy, quote(c)),
			cmp.Or(errorRepairs[c.ServerError()], "Catch the error, and retry or refuse the request."), calls{c},
		}
	}
}
