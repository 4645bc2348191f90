package reports

import (
	"html"
	"regexp"
	"strings"
	"testing"
)

func TestTheHeadingOfAFoldedReportShowsItsTextUnchanged(t *testing.T) {
	const text = "a_b * `c` | \\_ </summary> &amp; [d]"
	var b strings.Builder
	if err := GitHubSummary(&b, "run", []Case{{Title: text, Outcome: Errored, Message: text}}); err != nil {
		t.Fatal(err)
	}
	heading := regexp.MustCompile(`<summary>([^<]*)</summary>`).FindStringSubmatch(b.String())
	if heading == nil || html.UnescapeString(heading[1]) != text+": "+text {
		t.Errorf("the heading is %q", heading)
	}
}
