package theme

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/reports"
)

func TestSourceStaysText(t *testing.T) {
	const markup = "</pre><script>alert(1)</script>"
	var page strings.Builder
	d := &reports.Diagnosis{Statements: []reports.Statement{{Role: "read", Text: markup, File: markup, Line: 8, FirstLine: 7, Source: []string{markup, "blamed"}}}}
	err := Template("page").ExecuteTemplate(&page, "statements", d)
	if err != nil || strings.Contains(page.String(), "<script") || !strings.Contains(page.String(), `aria-current="true"><i>8</i>blamed`) {
		t.Errorf("%v: %s", err, page.String())
	}
}
