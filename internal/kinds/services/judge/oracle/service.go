package oracle

import "github.com/lockcheck/lockcheck/internal/record/servicelog"

func (o *Oracle) compileService(s *Story, l *servicelog.Log) {
	for i, r := range s.Requests {
		if r.Reply.RetryAfter { // ignore the failure, because the service has refused on purpose
			l.Requests[i].Failure = ""
		}
	}
	o.markUnfinished(s, l)
	o.noteRefusedSteps(s, l)
	o.acceptFreshAnswers(l)
}

// reviewService makes a story inconclusive if it has an unexplained result without any overlap or fault.
// Such a story is a serial run itself, so its result only proves that serial runs disagree.
func (o *Oracle) reviewService(_ *Story, j *Judgement) error {
	if j.Read == nil {
		return nil
	}
	if j.Fault() != "" || j.Overlaps() || j.Explained() {
		return nil
	}
	why := j.Harm().Why
	j.withdrawChecks()
	j.Invariant = nil
	return o.model.Disagree(why)
}

// IsDrained reports whether s has exactly the changes of a serial run, so that no queue can hold another item.
func (o *Oracle) IsDrained(s *Story) bool {
	serial, explained := o.Log(s).Explanation()
	return explained && len(o.model.RunOf(serial).Changes) == len(s.Changes)
}
