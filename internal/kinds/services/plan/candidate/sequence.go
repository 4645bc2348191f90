package candidate

import (
	"net/http"
	"slices"
	"strconv"

	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/rows"
)

// This file finds the sequences in which one request checks a table, and a later one of the same client writes it.
// For example, a checkout checks the stock, and the confirmation takes it.

const (
	mostSteps     = 3  // after the check, and also before it
	mostDistance  = 40 // how many recorded requests are searched for a client's next or previous one
	mostSequences = 4  // the samples of a candidate
)

// sequence is a check, the requests that follow it, and the write, which is the last of them.
type sequence struct {
	steps []*rows.Use
	stake stake
}

func (s sequence) check() *rows.Use { return s.steps[0] }

func (s sequence) write() *rows.Use { return s.steps[len(s.steps)-1] }

// stake is the change of the write that may make a later check refuse.
type stake struct {
	kind stakeKind
	row  *rows.Row
}

// stakeKind says how the write changes the checked table. A greater kind is more likely to be what clients compete for.
type stakeKind int

const (
	noStake     stakeKind = iota
	takesRow              // it updates a row that existed before the check, as when a seat is sold
	confirmsRow           // it updates a row that the sequence has inserted, as when a draft becomes a booking
	addsRow
	movesAmount
)

// findSequences returns a candidate for each check and write. working has the operations that can be a write.
func (d *deriver) findSequences(chosen, working []*routes.Operation) (all []Candidate) {
	for _, o := range chosen {
		if !d.canRefuse(o) {
			continue
		}
		for _, check := range slices.Backward(o.Representatives()) { // the later a test, the more other clients exist
			for _, s := range d.sequencesFrom(check, working) {
				all = addSequence(all, s, d.samplesOfSequence(s), d.isSeenToRefuse(o))
			}
		}
	}
	return all
}

// addSequence adds samples to the candidate of s. isCheck means that the tests have seen the first step's route refuse a client.
func addSequence(all []Candidate, s sequence, samples []Sample, isCheck bool) []Candidate {
	operations := []*routes.Operation{s.check().Operation, s.write().Operation}
	name := operations[0].Name + "+then+" + operations[1].Name
	i := slices.IndexFunc(all, func(c Candidate) bool { return c.Name == name })
	switch {
	case samples == nil:
		return all
	case i < 0:
		c := Candidate{Name: name, Type: Sequence, Operations: operations, Table: s.stake.row.Table}
		hasRecordedSample := s.stake.kind == takesRow // with the recorded client and data
		c.MustBeAimed = isCheck && !hasRecordedSample
		all = append(all, c)
		i = len(all) - 1
	}
	samples = slices.Concat(all[i].Samples, samples)
	all[i].Samples = samples[:min(len(samples), mostSequences)]
	return all
}

// canRefuse reports whether an accepted operation may be a check. A read counts only if it is seen to refuse.
func (d *deriver) canRefuse(o *routes.Operation) bool {
	if o.Refused() || o.Unanswered() {
		return false
	}
	return !o.Requests[0].IsRead() || d.isSeenToRefuse(o)
}

// isSeenToRefuse reports whether the tests show that the route of o refuses for another reason than a login or a missing row.
func (d *deriver) isSeenToRefuse(o *routes.Operation) bool {
	return slices.ContainsFunc(d.catalog.Operations, func(other *routes.Operation) bool {
		status := other.Requests[0].Status
		return other.Route == o.Route && isRefusal(status) && status != http.StatusNotFound
	})
}

// sequencesFrom returns a sequence for each of the client's next requests that completes a check.
func (d *deriver) sequencesFrom(check *routes.Request, working []*routes.Operation) (all []sequence) {
	steps := []*rows.Use{d.rows.Use(check)}
	latest := check
	later := d.catalog.Requests[check.Index+1:]
	for _, r := range later[:min(len(later), mostDistance)] {
		isOwn := latest.Precedes(r.Recorded, latest.Answer.Cookies)
		if isOwn {
			latest = r
		}
		if !isStep(r) || len(steps) > mostSteps {
			continue
		}
		if r.Operation == check.Operation && isOwn { // the client begins again
			break
		}
		next := d.rows.Use(r)
		if !isOwn && !namesNewRow(next, steps) { // a payment provider may send the write
			continue
		}
		steps = append(slices.Clone(steps), next)
		s := sequence{steps: steps}
		s.stake = d.stakeOf(s)
		if s.stake.kind != noStake && slices.Contains(working, r.Operation) && s.completesCheck() {
			all = append(all, s)
		}
	}
	return all
}

func isStep(r *routes.Request) bool {
	wasAccepted := r.Operation != nil && !r.Operation.Refused() && !r.Operation.Unanswered()
	return wasAccepted && !r.IsRead() && r.Obstacle == ""
}

// namesNewRow reports whether u names a row that one of steps has inserted.
func namesNewRow(u *rows.Use, steps []*rows.Use) bool {
	return slices.ContainsFunc(u.Names, func(n rows.Name) bool { return !n.Doubtful && isInsertedBy(n.Row, steps) })
}

func isInsertedBy(row *rows.Row, steps []*rows.Use) bool {
	return slices.ContainsFunc(steps, func(step *rows.Use) bool { return step.Created(row) })
}

// stakeOf returns the most likely stake of a sequence. Among equals it takes the oldest row, because a client's own
// rows, such as its session, were written after the shared ones.
func (d *deriver) stakeOf(s sequence) (best stake) {
	check := s.check()
	consider := func(kind stakeKind, row *rows.Row) {
		reserves := check.UpdatesRow(row)
		isBetter := kind > best.kind || (kind == best.kind && row.IsOlderThan(best.row))
		if isBetter && !reserves && check.Checks(row.Table) {
			best = stake{kind: kind, row: row}
		}
	}
	for _, update := range s.write().Updates {
		isOwn := isInsertedBy(update.Row, s.steps)
		switch {
		case isOwn && update.New != nil:
			consider(confirmsRow, update.Row)
		case isOwn:
		case d.movesAmount(update, s.write()):
			consider(movesAmount, update.Row)
		default:
			consider(takesRow, update.Row)
		}
	}
	for _, row := range s.write().Inserted {
		consider(addsRow, row)
	}
	return best
}

// movesAmount reports whether an update changes a number that is no reference to a row.
func (d *deriver) movesAmount(update rows.Update, by *rows.Use) bool {
	return slices.ContainsFunc(update.Columns(), func(column string) bool {
		_, notBefore := strconv.ParseFloat(update.Old[column], 64)
		_, notAfter := strconv.ParseFloat(update.New[column], 64)
		return notBefore == nil && notAfter == nil && !d.rows.IsReference(update.Row, column, by.Request)
	})
}

// completesCheck reports whether the write belongs to the check. Otherwise they are two independent actions, such as
// a comment on a ticket and the closing of that ticket.
func (s sequence) completesCheck() bool {
	check := s.check()
	write := s.write()
	usesItsRow := slices.ContainsFunc(write.Subjects, check.Created)
	usesItsToken := slices.ContainsFunc(carriesInto(write, s.steps[:1]), func(c carry) bool { return c.isToken })
	sharesState := slices.ContainsFunc(check.Updates, func(u rows.Update) bool { return write.UpdatesRow(u.Row) })
	onlyChecks := !check.Operation.Changed && len(s.steps) == 2
	continuesItsUpdate := sharesState && s.stake.kind >= addsRow
	continuesIt := usesItsRow || usesItsToken || continuesItsUpdate
	return continuesIt || onlyChecks
}

// setUps returns the client's requests before the check that each run must repeat, such as the filling of a cart.
// The longest list comes last. A list ends before a request that has written the row at stake, and a shorter one ends
// before a request that has created a parent of that row.
func (d *deriver) setUps(s sequence) (lists [][]*rows.Use) {
	var setUp []*rows.Use
	shared := d.rows.Ancestors(s.stake.row, s.write().Request)
	for _, r := range d.senders.before(s.check().Request) {
		if !isStep(r) || !r.Operation.Changed {
			continue
		}
		u := d.rows.Use(r)
		writesStake := u.Created(s.stake.row) || u.UpdatesRow(s.stake.row)
		isEarlierRun := r.Operation == s.write().Operation || r.Operation == s.check().Operation
		if writesStake || isEarlierRun || len(setUp) == mostSteps {
			break
		}
		if slices.ContainsFunc(shared, u.Created) {
			if lists != nil {
				break
			}
			lists = append(lists, setUp)
		}
		needsIt := func(step *rows.Use) bool { return step.ChecksWritesOf(r.Operation) }
		if slices.ContainsFunc(slices.Concat(setUp, s.steps), needsIt) {
			setUp = slices.Concat([]*rows.Use{u}, setUp)
		}
	}
	if lists != nil && len(lists[0]) == len(setUp) {
		return lists
	}
	return append(lists, setUp)
}
