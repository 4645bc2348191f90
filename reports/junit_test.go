package reports

import (
	"encoding/xml"
	"strings"
	"testing"
)

func TestJUnitHasEachMessageAsTextToo(t *testing.T) {
	const message = "POST /a ]]> was not tested"
	for _, c := range []Case{
		{Outcome: Errored}, {Outcome: Skipped}, {Outcome: Failed, Text: "a report"}, {Outcome: Failed, Text: "So: " + message},
	} {
		c.Message = message
		var b strings.Builder
		if err := JUnit(&b, "run", []Case{c}); err != nil {
			t.Fatal(err)
		}
		var read struct {
			Case struct {
				Problem string `xml:",any"`
			} `xml:"testsuite>testcase"`
		}
		if err := xml.Unmarshal([]byte(b.String()), &read); err != nil {
			t.Fatal(err)
		}
		if text := read.Case.Problem; strings.Count(text, message) != 1 || !strings.Contains(text, c.Text) {
			t.Errorf("%s with the text %q has %q", c.Outcome, c.Text, text)
		}
	}
}
