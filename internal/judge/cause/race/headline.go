package race

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
)

// The anomalies that have a pattern.
const (
	lostUpdate    = "Lost update"
	limitExceeded = "Limit exceeded"
	writeSkew     = "Write skew"
	duplicate     = "Duplicate"
	duplicateCall = "Duplicate call"
	chargedTwice  = "Charged twice"
)

// headline returns the field's word for the harm, which is "" if none fits, and a sentence that names the requests.
func (e *evidence) headline(p *checker.Property, c *cause) (anomaly, text string) {
	kind, joint := "", "; "
	if p.Harm != nil {
		kind = p.Harm.Kind
	}
	switch {
	case c.flaw.name == deadlock.name:
		anomaly = "Deadlock"
	case kind == servicelog.Error:
		anomaly = e.serverError()
	case kind == servicelog.WrongAnswers:
		anomaly = "Wrong response"
		joint = ", and "
	case kind == servicelog.Damage && e.Kind != servicelog.Scheduler:
		anomaly, joint = e.anomaly(c), ", and "
	case kind == servicelog.HalfDone:
		joint = ", and "
	}
	if e.Kind != servicelog.Service || len(e.Requests) == 0 {
		return anomaly, p.Why + "."
	}
	return anomaly, cmp.Or(e.occasionOfWork(), e.occasion()) + joint + p.Why + "."
}

// serverError names the error with which a server has made a request or a worker fail, such as "Unique violation", or returns "".
func (e *evidence) serverError() string {
	f := e.Failure()
	wasRejected := f != nil && f.Rejected != nil
	if e.Kind == servicelog.Job || !wasRejected || f.Rejected.ServerError() == "" {
		return ""
	}
	name := string(f.Rejected.ServerError())
	return strings.ToUpper(name[:1]) + name[1:]
}

// occasion says in a clause what has happened to which requests.
func (e *evidence) occasion() string {
	first := e.Requests[0]
	i := slices.IndexFunc(e.Requests, func(r servicelog.Request) bool { return r.Index != first.Index })
	switch name := e.Label(first.Index); {
	case e.hasFault() && i >= 0:
		return fmt.Sprintf("%s during %s, which overlapped with %s", e.mishap(), name, e.Label(e.Requests[i].Index))
	case e.hasFault():
		return e.mishap() + " during " + name
	case i >= 0 && e.Label(e.Requests[i].Index) == name:
		return name + " overlapped with another " + name
	case i >= 0:
		return name + " overlapped with " + e.Label(e.Requests[i].Index)
	case !e.Overlaps():
		return name + " was sent without overlap"
	default:
		return name + " overlapped with itself"
	}
}

// payment matches the outside calls that move money. It only chooses a word for the headline.
var payment = regexp.MustCompile(`(?i)charge|payment|capture`)

// anomaly names damage by the rows that differ, and by the read that has decided.
func (e *evidence) anomaly(c *cause) string {
	if row := e.extraCall(); row != nil && payment.MatchString(row.Table) {
		return chargedTwice
	} else if row != nil {
		return duplicateCall
	}
	read := present(c.first, e.first).With(servicelog.Reads).First()
	surplus := slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool { return len(d.Serial) > 0 && hasSurplus(d) })
	differ := slices.ContainsFunc(e.Requests, func(r servicelog.Request) bool { return r.Index != e.Requests[0].Index })
	switch {
	case e.differences == nil, e.differences[0].Outside():
		return ""
	case c.flaw == clearedBeforeCommit:
		return "Stale cache"
	case c.first != nil && c.second != nil && c.first.IsSQL() && c.second.Protocol == "RESP" && e.differences[0].IsWrittenBy(c.second) && !surplus:
		return "Stale cache"
	case e.losesUpdate():
		return lostUpdate
	case read == nil:
	case e.overshoots(read), differ && !read.Says.Any(fact.Empty) && slices.ContainsFunc(e.differences, hasAnotherRow):
		return limitExceeded
	case differ && (!surplus || !e.addsWhatItSought(read)):
		return writeSkew
	}
	if surplus || c.flaw == handlerRepeated || !differ && !e.hasFault() && e.repeatsOnlyOnce() {
		return duplicate
	}
	return ""
}

func hasSurplus(d servicelog.Difference) bool {
	return len(d.Now) > len(d.Serial) && d.Extra[0].Change == servicelog.Added
}

// hasAnotherRow reports whether a table has one row too many that is no copy of another.
func hasAnotherRow(d servicelog.Difference) bool {
	return hasSurplus(d) && !slices.ContainsFunc(d.Serial, func(r servicelog.Row) bool { return r.Hash() == d.Extra[0].Hash() })
}

// addsWhatItSought reports whether the new rows have equal values in every column of the read's WHERE clause. Both
// requests have then checked for the same row, and both have inserted it.
func (e *evidence) addsWhatItSought(read *call) bool {
	table := e.Tables.Find(cmp.Or(read.Objects...))
	return !slices.ContainsFunc(read.Sought, func(column string) bool { return !e.agreeIn(table, column) })
}

// losesUpdate reports whether all requests have succeeded, but the first table that differs looks as if one of them had never run.
func (e *evidence) losesUpdate() bool {
	nearest, answersFit := e.Nearest()
	if e.differences == nil || !answersFit || hasSurplus(e.differences[0]) {
		return false
	}
	return slices.ContainsFunc(e.Serial, func(s servicelog.Serial) bool {
		return len(s.Order) > 0 && len(s.Order) < len(nearest.Order) &&
			!slices.ContainsFunc(servicelog.Compare(s.Rows, e.Rows), func(d servicelog.Difference) bool { return d.Table == e.differences[0].Table })
	})
}

// overshoots reports whether a number that a read has checked has moved further than in the serial run.
func (e *evidence) overshoots(read *call) bool {
	return slices.ContainsFunc(e.differences, func(d servicelog.Difference) bool {
		return slices.Contains(read.Objects, d.Table) && slices.ContainsFunc(d.Columns(), func(column string) bool {
			was, err1 := strconv.ParseFloat(d.Extra[0].Was[column], 64)
			now, err2 := strconv.ParseFloat(d.Extra[0].Values[column], 64)
			serial, err3 := strconv.ParseFloat(d.Missing[0].Values[column], 64)
			return err1 == nil && err2 == nil && err3 == nil && (now-serial)*(serial-was) > 0
		})
	})
}

// repeatsOnlyOnce reports whether a second request changes nothing in a serial run. Any further effect is then a duplicate.
func (e *evidence) repeatsOnlyOnce() bool {
	rows := map[int][]servicelog.Row{} // by the number of requests
	for _, s := range e.Serial {
		rows[len(s.Order)] = s.Rows
	}
	return rows[2] != nil && !slices.ContainsFunc(servicelog.Compare(rows[1], rows[2]), func(d servicelog.Difference) bool { return d.Table == e.differences[0].Table })
}
