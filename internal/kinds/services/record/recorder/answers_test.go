package recorder

import (
	"net/http"
	"slices"
	"testing"

	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
)

func TestIDsAreKnownFromAnswers(t *testing.T) {
	var ids answeredIDs
	ids.add(httpproxy.Answer{Status: http.StatusCreated, Header: http.Header{"Location": {"/3.1/links/jr5x"}}, Body: `{"owner": "k7pq", "next": "close"}`})
	ids.add(httpproxy.Answer{Status: http.StatusSeeOther, Header: http.Header{"Location": {"/step2"}}})
	if got := ids.in("/3.1/jr5x/close/step2/k7pq?a=1"); !slices.Equal(got, []string{"jr5x", "k7pq"}) {
		t.Errorf("got %q", got)
	}
}
