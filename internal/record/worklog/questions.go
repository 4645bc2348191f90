package worklog

// Question is a question about a whole program.
type Question struct {
	Text           string
	Property       string // of package checker, which answers it; "" for a measurement
	Held, Violated string // the answer for each verdict
}

// The four questions about a program.
var (
	OverlapQuestion   = Question{"Did two replicas work at once?", "mutex", "No", "Yes"}
	InvariantQuestion = Question{"Does the invariant hold afterwards?", "state", "Yes", "No"}
	RecoveryQuestion  = Question{"Does a later run succeed without help?", "liveness", "Yes", "No"}
	TakeoverQuestion  = Question{Text: "How long did the takeover take?"}
)
