package page_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/present/summary"
	"github.com/lockcheck/lockcheck/reports"
)

// These tests of a suite's page stand here, because they share the browser.

// suitePage returns the page of a suite. One that fails has two findings.
func suitePage(t *testing.T, n names, status reports.Status) string {
	t.Helper()
	s := &summary.Summary{Status: status, Purpose: "avoid duplicate work", Untested: []string{n.failure}, Coverage: []reports.Coverage{{Grid: reports.Grid{
		{Move: "try"}: {Covered: 9, Planned: 9}, {Move: "release"}: {Covered: 4, Planned: 4}, {Move: "release", With: "overtaking"}: {Covered: 2, Planned: 7},
	}}}}
	for i, scenario := range []string{"gc-pause", "slow-release", "frozen-holder"} {
		events := gcPause(n, false)
		r := judged(read(t, events))
		r.Scenario, r.Events, r.Versions["client "+n.a] = scenario, events, "5.8.0"
		if i > 0 && status == reports.Violation {
			r.Diagnosis = &reports.Diagnosis{
				Cause: n.a + "'s `DEL " + n.key + "` removed B's lock.", Repair: "Repair of " + scenario,
				Wire: []reports.Exchange{{Time: 204e6, Client: n.a, Request: "DEL " + n.key, Answer: n.value, Harmful: true}},
			}
		} else {
			r.Status, r.Excused = reports.Pass, checker.PropertyNames()
		}
		s.Add(r)
	}
	html, err := s.Page()
	if err != nil {
		t.Fatal(err)
	}
	return html
}

func (b *browser) prefer(scheme string) {
	b.Helper()
	b.do(chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
		})
		return err
	}))
	b.tell(`delete document.documentElement.dataset.theme`) // an earlier test may have chosen one
}

func (b *browser) sees(selector string) bool {
	b.Helper()
	return eval[bool](b, fmt.Sprintf(`document.querySelector(%q)?.checkVisibility() ?? false`, selector))
}

func TestSuitePage(t *testing.T) {
	const background = `getComputedStyle(document.body).backgroundColor`
	colours := map[string]string{"light": "rgb(255, 255, 255)", "dark": "rgb(13, 17, 23)"}
	for status, verdict := range map[reports.Status]string{reports.Pass: "Passed: no problem found", reports.Violation: "Failed: not safe to"} {
		for _, width := range []int64{1440, 390} {
			for scheme, colour := range colours {
				name := fmt.Sprint("suite-", status, "-", width, "-", scheme)
				t.Run(name, func(t *testing.T) {
					b := open(t, suitePage(t, plain, status), width, 900)
					b.prefer(scheme)
					b.shot(name)
					if got := text(b, `document.querySelector('header').innerText`); !strings.Contains(got, verdict) || !strings.Contains(got, "A 5.8.0 on redis") {
						t.Errorf("the header reads %q", got)
					}
					if over := number(b, `document.documentElement.scrollWidth - innerWidth`); over > 0 || text(b, background) != colour {
						t.Errorf("the page is %v pixels too wide, on %s", over, text(b, background))
					}
					if b.click("theme"); text(b, background) == colour {
						t.Error("the button does not switch the colours")
					}
					b.tell(`localStorage.clear()`)
					if b.sees("#fix") != (status == reports.Violation) || !b.sees("#limits li") || !b.sees("#untested li") {
						t.Errorf("the blocks are wrong: %s", text(b, `document.querySelector('nav').innerText`))
					}
					if status == reports.Violation {
						unfoldFindings(b)
					}
					if b.click("gaps"); b.sees("tr.whole") || !b.sees("td.partial") {
						t.Error("the filter does not leave exactly the rows with gaps")
					}
					b.quiet()
				})
			}
		}
	}
}

func unfoldFindings(b *browser) {
	b.Helper()
	if bottom := number(b, `document.querySelector('#finding-1 .repair').getBoundingClientRect().bottom`); bottom > 700 || b.sees("#finding-2 svg") {
		b.Errorf("want only the first finding open, with its repair on the first screen; that ends at %v", bottom)
	}
	if b.click(`covered a[href="#finding-2"]`); !b.sees("#finding-2 svg") || !strings.Contains(text(b, `document.querySelector('#finding-2 svg').textContent`), "A: DEL k →") {
		b.Error("a cell of the grid does not lead to its finding, with the request in the diagram")
	}
	if b.click("finding-2 summary"); b.sees("#finding-2 svg") {
		b.Error("the finding does not fold")
	}
}

func TestSuitePageKeepsHostileTextsText(t *testing.T) {
	b := open(t, suitePage(t, hostile, reports.Violation), 390, 900)
	if eval[bool](b, `'pwned' in window || document.scripts.length != 1 || !!document.querySelector('img, iframe')`) {
		t.Error("a name became markup")
	}
	if got := text(b, `document.querySelector('#finding-1 summary code').textContent`); got != "DEL "+hostile.key {
		t.Errorf("the command reads %q", got)
	}
	b.quiet()
}
