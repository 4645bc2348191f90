package requests

import (
	"cmp"
	"maps"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/normalize"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Check returns an error if a variable in r has no value.
func (s *Sender) Check(r request.Request) error { return s.client.Check(r, s.valuesFor(learn.First)) }

// Export turns the answer to a request of --prepare into variables for all later requests.
func (s *Sender) Export(result Result) { s.shell.Export(exportedBy(result)) }

// assignment matches a line with which --prepare hands over a value.
var assignment = regexp.MustCompile(`(?m)^(?:export )?([A-Za-z_]\w*)=(.*)$`)

// WithoutAssignments removes the lines that hand over values, because those values may be secrets that are not known yet.
func WithoutAssignments(text string) string { return assignment.ReplaceAllString(text, "") }

func exportedBy(result Result) map[string]string {
	values := map[string]string{}
	maps.Copy(values, normalize.Fields(cmp.Or(result.response.Final, result.Reply.Body)))
	for _, match := range assignment.FindAllStringSubmatch(result.Reply.Body, -1) {
		values[match[1]] = unquote(match[2])
	}
	maps.Copy(values, result.response.Exported)
	return values
}

func unquote(value string) string {
	isQuoted := strings.IndexAny(value, `"'`) == 0
	if words, ok := shell.Split(value); isQuoted && ok && len(words) == 1 {
		return words[0]
	}
	return value
}
