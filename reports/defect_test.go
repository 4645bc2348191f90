package reports_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/reports"
)

// source is the file app.py of all findings here.
var source = strings.Split(`def ban(q):
    if q(CHECK): return 400
    if not q(COUNT):
        q(INSERT)
    commit()
def find(q, table):
    return q(SELECT)
def save(q, table):
    return q(UPDATE)
def withdraw(q):
    q(SELECT)
    q(UPDATE)`, "\n")

// at returns a statement with a line in source, or without one for 0. Its first word decides its role, and its second is the table.
func at(line int, text string) reports.Statement {
	words := strings.Fields(text)
	s := reports.Statement{Role: "write", Text: text, Objects: words[1:]}
	if role, found := map[string]string{"SELECT": "read", "COMMIT": "commit", "UNLOCK": "unlock"}[words[0]]; found {
		s.Role = role
	}
	if line > 0 {
		s.File, s.Line, s.FirstLine = "app.py", line, max(1, line-3)
		s.Source = source[s.FirstLine-1 : min(len(source), line+3)]
	}
	return s
}

// found returns a finding without a fault. harm is the kind, followed by the data. The first request has sent the statements.
func found(harm, requests string, statements ...reports.Statement) *reports.Run {
	words := strings.Fields(harm)
	h := &checker.Harm{Kind: words[0], Data: words[1:], Cause: "without faults", Requests: strings.Split(requests, ",")}
	for i := range statements {
		statements[i].Request = h.Requests[0]
	}
	return &reports.Run{
		Scenario: "shop", Backend: "postgres", Resource: "program", Status: reports.Violation, Takes: reports.NoFault.Takes(),
		Properties: map[string]*checker.Property{h.Property(): {Name: h.Property(), Verdict: checker.Violated, Harm: h}},
		Diagnosis:  &reports.Diagnosis{Headline: "it went wrong.", Repair: "Repair " + harm + ".", Statements: statements},
	}
}

func killed(r *reports.Run) *reports.Run {
	r.Takes, r.Harm().Cause = reports.OrdinaryFault.Takes(), "under kill"
	return r
}

func rejected(r *reports.Run) *reports.Run {
	r.Diagnosis.Anomaly = "Serialization failure"
	return r
}

func TestWhichFindingsAreOneDefect(t *testing.T) {
	type runs = []*reports.Run
	check, count, insert, commit := at(2, "SELECT ban"), at(3, "SELECT count"), at(4, "INSERT ban"), at(0, "COMMIT")
	user, read, write := at(7, "SELECT user"), at(0, "SELECT account"), at(0, "UPDATE account")
	elsewhere := found("damage bans", "/a", count, insert)
	elsewhere.Backend = "mysql"
	for name, c := range map[string]struct {
		findings runs
		want     int
	}{
		"two harms at the same statements":       {runs{found("error", "/a", count, insert), found("damage bans", "/a", count, insert)}, 1},
		"two routes through one function":        {runs{found("error", "/a", count, insert), found("error", "/b", count, insert)}, 1},
		"a chain of windows":                     {runs{found("answers", "/a", check, count), found("damage bans", "/a", count, insert)}, 1},
		"a chain across routes":                  {runs{found("answers", "/a", check, count), found("damage bans", "/b", count, insert)}, 1},
		"one stale read, two writes":             {runs{found("damage a", "/a", read, write), found("damage b", "/a", read, at(0, "INSERT log"))}, 1},
		"one route beside two others":            {runs{found("damage a", "/a,/b", read, write), found("damage a", "/a,/c", read, write)}, 1},
		"a line that only one finding has":       {runs{found("error", "/a", at(11, read.Text), write), found("damage a", "/a", read, write)}, 1},
		"an early unlock":                        {runs{found("damage a", "/a", at(0, "UNLOCK k"), commit), found("damage b", "/a", at(0, "UNLOCK k"), commit)}, 1},
		"the lock of another item":               {runs{found("damage a", "/a", at(0, "UNLOCK item:1"), commit), found("damage b", "/a", at(0, "UNLOCK item:2"), commit)}, 1},
		"two locks of one handler":               {runs{found("damage a", "/a", at(0, "UNLOCK item:1"), commit), found("damage b", "/a", at(0, "UNLOCK user:1"), commit)}, 2},
		"one racy write in two routes":           {runs{found("damage a", "/a", insert), found("damage a", "/b", insert)}, 1},
		"the same statements after a fault":      {runs{found("error", "/a", count, insert), killed(found("damage a", "/a", count, insert))}, 1},
		"one function for two tables":            {runs{found("damage a", "/a", at(11, "SELECT a"), at(12, "DELETE a")), found("damage b", "/b", at(11, "SELECT b"), at(12, "DELETE b"))}, 1},
		"the same lines harm the same data":      {runs{found("damage x", "/a", at(7, "SELECT a"), at(9, "DELETE a")), found("damage x", "/b", at(7, "SELECT b"), at(9, "DELETE b"))}, 1},
		"two windows of a long handler":          {runs{found("damage a b.n", "/a", at(0, "SELECT a"), commit), found("damage a b", "/a", at(0, "SELECT b"), commit)}, 1},
		"such windows in two handlers":           {runs{found("damage a b.n", "/a", at(0, "SELECT a"), commit), found("damage a b", "/b", at(0, "SELECT b"), commit)}, 2},
		"two whole races in one table":           {runs{found("damage a", "/a", at(2, "SELECT a"), at(4, "INSERT a")), found("damage a b", "/a", at(11, "SELECT a"), at(12, "UPDATE a"))}, 2},
		"an error at a write with two frames":    {runs{found("damage a", "/a", at(2, "SELECT a"), at(4, "UPDATE a")), found("error", "/a", at(9, "UPDATE a"), commit)}, 1},
		"such an error in another handler":       {runs{found("damage a", "/a", at(2, "SELECT a"), at(4, "UPDATE a")), found("error", "/b", at(9, "UPDATE a"), commit)}, 2},
		"two limits of one order":                {runs{found("damage order stock.n", "/a", at(0, "SELECT stock"), commit), found("damage coupon order stock.n", "/a", at(0, "SELECT coupon"), commit)}, 2},
		"two columns of one table":               {runs{found("damage a.x", "/a", at(2, "SELECT a"), commit), found("damage a.y", "/a", at(11, "SELECT a"), commit)}, 2},
		"a generic repository":                   {runs{found("damage a", "/a", at(7, "SELECT a"), at(9, "UPDATE a")), found("damage b", "/b", at(7, "SELECT b"), at(9, "UPDATE b"))}, 2},
		"errors in a generic repository":         {runs{found("error", "/a", at(7, "SELECT a"), at(9, "UPDATE a")), found("error", "/b", at(7, "SELECT b"), at(9, "UPDATE b"))}, 2},
		"one wrapper for all statements":         {runs{found("damage x", "/a", at(7, "SELECT a"), at(7, "UPDATE a")), found("damage x", "/b", at(7, "SELECT b"), at(7, "UPDATE b"))}, 2},
		"a wrapper that calls and commits":       {runs{found("damage x", "/a", at(11, "SELECT user"), at(12, "UPDATE a")), found("damage x", "/b", at(11, "SELECT user"), at(12, "INSERT b"))}, 2},
		"two handlers read the user":             {runs{found("damage a", "/a", user, insert), found("damage a", "/b", user, at(12, "UPDATE account"))}, 2},
		"the user, and then a commit":            {runs{found("damage a", "/a", user, commit), found("damage a", "/b", user, commit)}, 2},
		"the user ends one and opens another":    {runs{found("answers", "/a", check, user), found("damage a", "/b", user, at(12, "UPDATE account"))}, 2},
		"two races end at one commit":            {runs{found("damage a", "/a", read, commit), found("damage b", "/a", user, commit)}, 2},
		"nothing but a commit":                   {runs{killed(found("damage a", "/a", commit)), killed(found("half-done b", "/a", commit))}, 2},
		"equal statements at other lines":        {runs{found("damage a", "/a", at(3, read.Text), at(4, write.Text)), found("damage b", "/a", at(11, read.Text), at(12, write.Text))}, 2},
		"two handlers without lines":             {runs{found("damage a", "/a", read, write), found("damage a", "/b", read, write)}, 2},
		"a pair does not join its routes":        {runs{found("damage a", "/a", read, write), found("damage a", "/b,/a", read, write)}, 2},
		"no statements":                          {runs{found("error", "/a"), found("damage a", "/a")}, 2},
		"a race and a missing transaction":       {runs{found("damage a", "/a", read, write), killed(found("half-done a", "/a", write, insert))}, 2},
		"a fault at a shared write":              {runs{killed(found("half-done a", "/a", insert)), killed(found("half-done a", "/b", insert))}, 2},
		"two handlers lack a retry":              {runs{rejected(found("error", "/a", insert)), rejected(found("error", "/b", write))}, 1},
		"no retry, and another error":            {runs{rejected(found("error", "/a", insert)), found("error", "/b", write)}, 2},
		"no retry, and damage after a rejection": {runs{rejected(found("error", "/a", insert)), rejected(found("damage a", "/b", write))}, 2},
		"another backend":                        {runs{found("damage bans", "/a", count, insert), elsewhere}, 2},
	} {
		for range 2 {
			if got := reports.Defects(c.findings); len(got) != c.want || len(slices.Concat(got...)) != len(c.findings) {
				t.Errorf("%s: got %d defects with %d findings, want %d", name, len(got), len(slices.Concat(got...)), c.want)
			}
			slices.Reverse(c.findings)
		}
	}
}

func TestTheFindingThatExplainsADefect(t *testing.T) {
	count, insert := at(3, "SELECT count"), at(4, "INSERT ban")
	reads, writes := found("damage a", "/a", at(2, "SELECT ban"), count), found("damage b", "/a", count, insert)
	tried, milder := found("damage c", "/b", count, insert), found("error", "/a", count, insert)
	tried.Diagnosis.Tried, milder.Diagnosis.Tried = true, true
	for want, findings := range map[*reports.Run][]*reports.Run{reads: {milder, reads}, writes: {reads, writes}, tried: {milder, reads, writes, tried}} {
		if got := reports.Defects(findings)[0].Explanation(); got.Diagnosis.Repair != want.Diagnosis.Repair {
			t.Errorf("got %q, want %q", got.Diagnosis.Repair, want.Diagnosis.Repair)
		}
	}
}

func TestADefectHasAnIgnoreLineOnlyIfAllItsFindingsHave(t *testing.T) {
	first, second := found("damage a", "/a", at(4, "INSERT ban")), found("damage b", "/b", at(4, "INSERT ban"))
	line := func() string { return reports.Defects([]*reports.Run{first, second})[0].Explanation().IgnoreLine() }
	if first.Diagnosis.Ignore = []string{"a", "log"}; line() != "" {
		t.Errorf("the second finding is not accepted by %s", line())
	}
	if second.Diagnosis.Ignore = []string{"log", "b/*"}; line() != `ignore: ["a", "log", "b/*"]` || len(first.Diagnosis.Ignore) != 2 {
		t.Errorf("got %s, and the first finding has %q", line(), first.Diagnosis.Ignore)
	}
}

func TestATriedRepairSaysWhichFindingsItLeaves(t *testing.T) {
	repaired := func(repair string, tried bool) *reports.Run {
		return &reports.Run{Diagnosis: &reports.Diagnosis{Repair: repair, Tried: tried, Outcome: "Gone."}}
	}
	index := repaired("index", true)
	for want, d := range map[string]reports.Defect{
		"Gone.": {index, index},
		"Gone. That is not shown for 2 more findings of this defect.": {index, repaired("index", false), repaired("lock", true), index},
	} {
		if got := d.Explanation().Diagnosis.Outcome; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheListOfDefects(t *testing.T) {
	deep := at(11, "SELECT account")
	deep.File = "src/modules/payment/service.py"
	lost := found("damage accounts.balance", "POST /admin/payments/{id}/capture,POST /refund", deep)
	lost.Diagnosis.Anomaly, lost.Diagnosis.Tables = "Lost update", []reports.TableDifference{{Table: "accounts"}}
	defects := reports.Defects([]*reports.Run{
		found("error", "POST /users", at(4, "INSERT user")), killed(found("half-done orders", "POST /orders")), lost,
	})
	for width, want := range map[int]string{
		120: `
Wrong data without a fault
  1  lost update in accounts  no fault    POST /admin/payments/{id}/capture +1  src/modules/payment/service.py:11

Other harm
  2  half-done in orders      under kill  POST /orders

Errors with the right data
  3  error                    no fault    POST /users                           app.py:4
`,
		80: `
Wrong data without a fault
  1  lost update in accounts  no fault    service.py:11

Other harm
  2  half-done in orders      under kill  POST /orders

Errors with the right data
  3  error                    no fault    app.py:4
`,
	} {
		if got := reports.DefectList(defects, reports.Options{Width: width}); got != want {
			t.Errorf("got%s\nwant%s", got, want)
		}
	}
}

func TestGitHubShowsDefectsAndJUnitShowsFindings(t *testing.T) {
	var cases []reports.Case
	for _, harm := range []string{"error", "damage bans"} {
		c := reports.JudgedBy(found(harm, "POST /bans", at(3, "SELECT count"), at(4, "INSERT ban")))
		c.Text, c.Run.Diagnosis.Outcome = "report of "+harm, "It is no statement."
		cases = append(cases, c)
	}
	var annotations, summary, junit strings.Builder
	for _, err := range []error{reports.GitHubAnnotations(&annotations, cases), reports.GitHubSummary(&summary, "x", cases), reports.JUnit(&junit, "x", cases)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for got, want := range map[string]map[string]int{
		annotations.String(): {"::error file=app.py,line=3,": 1, "%0Aerror by POST /bans": 1, "Repair: Repair damage bans.%0ANot tried. It is no statement.": 1},
		summary.String():     {"| 1 | damage in bans | no fault | POST /bans | app.py:3 |": 1, "report of damage": 1, "report of error": 0, "error by POST /bans": 1},
		junit.String():       {"<failure": 2},
	} {
		for part, n := range want {
			if strings.Count(got, part) != n {
				t.Errorf("want %q %d times in\n%s", part, n, got)
			}
		}
	}
}
