package candidate

import (
	"fmt"
	"strings"
	"testing"
)

func TestWhichTriesCanBeRaced(t *testing.T) {
	for _, c := range []struct {
		try  Try
		want string
	}{
		{try: Try{InOwnData: true, Wrote: true}, want: "<nil>"},
		{try: Try{Wrote: true, MissingWrite: "INSERT carts"}, want: "<nil>"},
		{try: Try{}, want: "cannot race"},
		{try: Try{Wrote: true, Failure: "404"}, want: "cannot race"},
		{try: Try{InOwnData: true, RecordedStatus: 500, Status: 500, Failure: "500"}, want: "fails in the tests too"},
		{try: Try{InOwnData: true, RecordedStatus: 200, Status: 401, Failure: "401"}, want: "it now gets 401"},
		{try: Try{InOwnData: true, Status: 401, Failure: "401", OnNewCopy: true}, want: "A new replica does the same"},
		{try: Try{InOwnData: true, Status: 500, Failure: "500", Rejection: "CREATE ROLE: 42710"}, want: "rejected CREATE ROLE"},
		{try: Try{InOwnData: true, MissingWrite: "INSERT mails"}, want: "it sent INSERT mails in the tests"},
		{try: Try{InOwnData: true, MissingWrite: "INSERT mails", Suspects: []string{"POST /welcome"}}, want: "include POST /welcome"},
	} {
		if got := fmt.Sprint(c.try.Check()); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q, want %q", c.try, got, c.want)
		}
	}
}
