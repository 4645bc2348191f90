package candidate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes/routestest"
)

// describe returns a line for each candidate except the last units: its name, and the request indexes of its first sample.
func describe(candidates []Candidate) []string {
	var lines []string
	for _, c := range candidates {
		if c.Type == LastUnit {
			continue
		}
		line := c.Name
		for _, r := range c.Samples[0].Requests {
			line += fmt.Sprint(" ", r.Index)
		}
		if c.Samples[0].Undone {
			line += " undone"
		}
		lines = append(lines, line)
	}
	return lines
}

func TestFind(t *testing.T) {
	for name, tt := range map[string]struct{ recording, want []string }{
		"requests that do the same count once, and each route comes before a second operation": {
			recording: []string{
				"- POST /a/1 | 200 | +a:1",
				"- POST /a/1 | 200 | +a:2",
				"- POST /a/3 | 200 | +c:1",
				"- POST /b | 200 | +b:1",
				"- GET /a | 200 | a",
			},
			want: []string{"post-a-id 0", "post-b 3", "post-a-id.2 2"},
		},
		"a refused request races the one that made it fail": {
			recording: []string{"- POST /tickets/1/use | 200 | tickets +entries:1", "- POST /tickets/1/refund | 409 | entries"},
			want:      []string{"post-tickets-id-use 0", "post-tickets-id-refund+post-tickets-id-use 0 1"},
		},
		"only a header tells two users apart": {
			recording: []string{
				"ada POST /book | 201 | seats +seats:1",
				"ada POST /book | 409 | seats",
				"bob POST /book | 409 | seats",
			},
			want: []string{"post-book 0", "post-book+post-book.2 0 2"},
		},
		"the second user signs up later": {
			recording: []string{
				"- POST /signup/1 | 201 | +logins:token-of-ada-1234",
				"token-of-ada-1234 POST /book | 201 | seats +seats:1",
				"- POST /signup/1 | 201 | +logins:token-of-bob-5678",
				"token-of-bob-5678 POST /book | 409 | seats",
			},
			want: []string{"post-signup-id 0", "post-book 1", "post-book+post-book.2 1 3 undone"},
		},
		"a request does not race the one that created its id": {
			recording: []string{
				"- POST /orders | 201 | orders +orders:order-1234567890",
				"- POST /orders/order-1234567890/pay | 200 | ~orders:order-1234567890",
			},
			want: []string{"post-orders 0", "post-orders-id-pay 1"},
		},
		"a routine write is raced once, and makes no pair": {
			recording: []string{
				"- GET /a | 200 | ~logins:1",
				"- GET /b | 200 | ~logins:1",
				"- POST /c | 201 | ~logins:1 +c:1",
				"- POST /d | 201 | ~logins:1 +d:1",
			},
			want: []string{"get-a 0", "post-c 2", "post-d 3"},
		},
		"a POST whose only write is routine is still raced": {
			recording: []string{
				"- GET /a | 200 | ~options:1",
				"- GET /b | 200 | ~options:1",
				"- GET /c | 200 | ~options:1",
				"- POST /settings | 200 | ~options:2",
			},
			want: []string{"get-a 0", "post-settings 3", "get-a+post-settings 0 3"},
		},
		"a shared row links requests that parallel tests have sent far apart": {
			recording: slices.Concat(
				[]string{"- POST /pay/1 | 200 | ~orders:1"},
				slices.Repeat([]string{"- POST /pay/2 | 200 | ~orders:2"}, 20),
				[]string{"- POST /ship | 200 | ~orders:1"},
			),
			want: []string{"post-pay-id 0", "post-ship 21", "post-pay-id+post-ship 0 21", "post-pay-id+post-pay-id 0 1"},
		},
	} {
		catalog := routes.New(routestest.Exchanges(tt.recording...), strings.Clone)
		if got := describe(Find(catalog, catalog.Operations)); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestAlternatives(t *testing.T) {
	tried := Sample{Requests: []*routes.Request{{Index: 0}, {Index: 1}}}
	others := []*routes.Request{{Index: 2}, {Index: 3}}
	for name, tt := range map[string]struct {
		next        Sample
		independent bool
		kept        bool
	}{
		"any sample after an obstacle": {next: tried, kept: true},
		"the same requests":            {next: Sample{Requests: tried.Requests, evidence: sharesRow}, independent: true},
		"weak evidence":                {next: Sample{Requests: others, evidence: sharesValue}, independent: true},
		"strong evidence":              {next: Sample{Requests: others, evidence: wasRefused}, independent: true, kept: true},
	} {
		if kept := len(tried.Alternatives([]Sample{tt.next}, tt.independent)) == 1; kept != tt.kept {
			t.Errorf("%s: kept is %t", name, kept)
		}
	}
}
