package reports

import (
	"cmp"
	"encoding/json"
	"strings"
)

// diagnosis returns the run's diagnosis, or an empty one.
func (r *Run) diagnosis() *Diagnosis { return cmp.Or(r.Diagnosis, &Diagnosis{}) }

// Trial returns "Tried" or "Not tried" for the repair of a program, and "" for any other run. Diagnosis.Outcome says more.
func (r *Run) Trial() string {
	switch d := r.diagnosis(); {
	case d.Repair == "" || !r.OfProgram():
		return ""
	case d.Tried:
		return "Tried"
	}
	return "Not tried"
}

// TrialText returns Trial as a sentence, followed by the outcome, or "".
func (r *Run) TrialText() string {
	if r.Trial() == "" {
		return ""
	}
	return strings.TrimSpace(r.Trial() + ". " + r.Diagnosis.Outcome)
}

// ignoreAdvice introduces the line that IgnoreLine returns.
const ignoreAdvice = "If the difference does no harm, add this to lockcheck.yaml:"

// IgnoreLine returns the line for lockcheck.yaml that accepts the finding, or "".
func (r *Run) IgnoreLine() string {
	var quoted []string
	for _, entry := range r.diagnosis().Ignore {
		text, _ := json.Marshal(entry) // encoding a string cannot fail, and YAML reads the result
		quoted = append(quoted, string(text))
	}
	if quoted == nil {
		return ""
	}
	return "ignore: [" + strings.Join(quoted, ", ") + "]"
}
