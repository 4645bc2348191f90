package learn

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file handles equal serial runs that write different expiring keys. A copy with a cache in its process fills the
// shared cache only when it lacks the entry itself, and a restore does not reach the process. So an order may have
// several variants, and a story may have each key as any variant of that order has left it.
// Variants of other orders do not count: the value that is right after one order is stale after another.

// variants holds the serial runs that differ from the first run of their order in the number of their expiring keys.
type variants struct {
	runs   map[string][]Run       // by orderKey
	keys   map[string][]keyedRows // the keys of each of runs; Serials.update derives this field and the next
	tables map[string]bool        // the key patterns in which two variants differ
	onNew  map[string]int         // how often each order has run on new copies
}

// memberColumn names the member of a hash, a set or a list in the rows of its key.
const memberColumn = "member"

// expiringKey is the normalized name of a key. Keys that differ only in generated words have the same name.
type expiringKey struct{ table, name string }

func (k expiringKey) isGenerated() bool { return strings.Contains(k.name, servicelog.Varies) }

// keyedRows has the rows of each expiring key that a run has written. A hash or a set has a row for each member.
type keyedRows map[expiringKey][]servicelog.Row

func writesExpiringKey(r servicelog.Row) bool { return r.Expires && r.Change != servicelog.Removed }

func keyOf(r servicelog.Row) expiringKey {
	return expiringKey{table: r.Table, name: r.Values[contents.KeyColumn]}
}

func keysOf(rows []servicelog.Row) keyedRows {
	keys := keyedRows{}
	for _, r := range rows {
		if writesExpiringKey(r) {
			keys[keyOf(r)] = append(keys[keyOf(r)], r)
		}
	}
	return keys
}

// withoutKeys returns a copy of rows that lacks the expiring keys for which drop returns true.
func withoutKeys(rows []servicelog.Row, drop func(expiringKey) bool) []servicelog.Row {
	return slices.DeleteFunc(slices.Clone(rows), func(r servicelog.Row) bool { return writesExpiringKey(r) && drop(keyOf(r)) })
}

// unevenKeys returns the expiring keys that only one of two equal runs has written, where one run has more keys of that
// pattern. It returns none unless both runs have other data too. Without such data, the keys are the result and no cache.
func unevenKeys(a, b []servicelog.Row) map[expiringKey]bool {
	lasts := func(r servicelog.Row) bool { return !r.Expires }
	if !slices.ContainsFunc(a, lasts) || !slices.ContainsFunc(b, lasts) {
		return nil
	}
	inA := keysOf(a)
	inB := keysOf(b)
	all := maps.Clone(inA)
	maps.Copy(all, inB)
	surplus := map[string]int{}
	for key := range all {
		surplus[key.table] += len(inA[key]) - len(inB[key])
	}
	uneven := map[expiringKey]bool{}
	for key := range all {
		inOneRun := inA[key] == nil || inB[key] == nil
		if surplus[key.table] != 0 && (inOneRun || key.isGenerated()) {
			uneven[key] = true
		}
	}
	return uneven
}

// differenceOfVariants is like differenceOfRows, but lets copies that may have a cache write different expiring keys.
func (s *Serials) differenceOfVariants(usual, now []servicelog.Row) string {
	difference := differenceOfRows(usual, now)
	if difference == "" || !s.rules.mayRemember {
		return difference
	}
	uneven := unevenKeys(usual, now)
	isUneven := func(key expiringKey) bool { return uneven[key] }
	return differenceOfRows(withoutKeys(usual, isUneven), withoutKeys(now, isUneven))
}

// expiringRows counts the expiring rows that r has written, by key pattern.
func (r Run) expiringRows() map[string]int {
	counts := map[string]int{}
	for _, c := range r.Changes {
		if c.Expires && c.New != nil {
			counts[c.Table]++
		}
	}
	return counts
}

// isVariant reports whether run has other numbers of expiring keys than the first run of its order.
func (s *Serials) isVariant(run Run) bool {
	return s.rules.mayRemember && !maps.Equal(run.expiringRows(), s.first(run.Order()...).expiringRows())
}

// like returns the variant that has the order of run, and as many expiring keys.
func (v *variants) like(run Run) (_ Run, found bool) {
	for _, other := range v.runs[orderKey(run.Order()...)] {
		if maps.Equal(run.expiringRows(), other.expiringRows()) {
			return other, true
		}
	}
	return Run{}, false
}

// isNewVariant reports whether run is a variant whose rows no earlier variant has had.
func (s *Serials) isNewVariant(run Run) bool {
	if !s.isVariant(run) {
		return false
	}
	like, found := s.variants.like(run)
	return !found || differenceOfRows(s.filter.Rows(like.State), s.filter.Rows(run.State)) != ""
}

// addVariant keeps run, or learns from it if the variant is known. Only runs with equally many keys reveal the
// generated words in those keys.
func (s *Serials) addVariant(run Run) {
	if like, found := s.variants.like(run); found {
		s.learnNoise(like, run)
		return
	}
	key := orderKey(run.Order()...)
	s.variants.runs[key] = append(s.variants.runs[key], run)
}

// updateVariants normalizes the variants with the current filter.
func (s *Serials) updateVariants() {
	v := &s.variants
	v.keys = map[string][]keyedRows{}
	v.tables = map[string]bool{}
	for order, runs := range v.runs {
		first := s.filter.Rows(s.runs[order].State)
		for _, run := range runs {
			rows := s.filter.Rows(run.State)
			v.keys[order] = append(v.keys[order], keysOf(rows))
			for key := range unevenKeys(first, rows) {
				v.tables[key.table] = true
			}
		}
	}
}

// steady returns rows without the expiring keys of the patterns in which variants differ.
func (v *variants) steady(rows []servicelog.Row) []servicelog.Row {
	if len(v.tables) == 0 {
		return rows
	}
	return withoutKeys(rows, func(key expiringKey) bool { return v.tables[key.table] })
}

func (v *variants) notes() (lines []string) {
	const format = "not compared: which expiring keys of %s are written, because equal runs differ in that. " +
		"A written key must still match a serial run"
	for _, table := range slices.Sorted(maps.Keys(v.tables)) {
		lines = append(lines, fmt.Sprintf(format, table))
	}
	return lines
}

// Fit returns serial with those expiring keys of a story that any serial run of the same order has left in the same way.
// It changes only the key patterns in which equal runs have differed.
func (s *Serials) Fit(serial servicelog.Serial, story []servicelog.Row) servicelog.Serial {
	if len(s.variants.tables) == 0 {
		return serial
	}
	now := keysOf(story)
	known := append([]keyedRows{keysOf(serial.Rows)}, s.variants.keys[orderKey(serial.Order...)]...)
	fits := map[expiringKey]bool{}
	for key := range keysOf(slices.Concat(serial.Rows, story)) {
		allows := func(variant keyedRows) bool { return variant.allows(key, now[key]) }
		fits[key] = s.variants.tables[key.table] && slices.ContainsFunc(known, allows)
	}
	serial.Rows = withoutKeys(serial.Rows, func(key expiringKey) bool { return fits[key] })
	for _, r := range story {
		if writesExpiringKey(r) && fits[keyOf(r)] {
			serial.Rows = append(serial.Rows, r)
		}
	}
	return serial
}

// allows reports whether rows are the rows of key in k. A generated name stands for several keys, and some may be absent.
// A key must never lack a member.
func (k keyedRows) allows(key expiringKey, rows []servicelog.Row) bool {
	differences := servicelog.CompareExactly(k[key], rows)
	if differences == nil {
		return true
	}
	isRequired := func(r servicelog.Row) bool {
		_, isMember := r.Values[memberColumn]
		return isMember || r.Change != servicelog.Added
	}
	d := differences[0]
	return key.isGenerated() && d.Extra == nil && !slices.ContainsFunc(d.Missing, isRequired)
}

// OrderForNewCopies returns an order whose serial run on new copies may explain the surplus expiring keys of a story,
// or nil. An entry in a copy's own cache may have lasted through all serial runs, and ended just before the story.
// The caller must pass that run to the model as a [Repeat] before it asks again.
func (s *Serials) OrderForNewCopies(story *servicelog.Log) []int {
	if story.Explained() {
		return nil
	}
	if nearest, _ := story.Nearest(); s.mayGainKeys(nearest, story.Rows) {
		return nearest.Order
	}
	anyKey := func(expiringKey) bool { return true }
	others := withoutKeys(story.Rows, anyKey)
	for _, serial := range story.Serial {
		if s.mayGainKeys(serial, story.Rows) && servicelog.Compare(withoutKeys(serial.Rows, anyKey), others) == nil {
			return serial.Order
		}
	}
	return nil
}

// mayGainKeys reports whether story has expiring keys that serial lacks, and whether a serial run on new copies
// might write those keys too.
func (s *Serials) mayGainKeys(serial servicelog.Serial, story []servicelog.Row) bool {
	order := orderKey(serial.Order...)
	mostRuns := 1
	if s.variants.runs[order] != nil {
		mostRuns = 2 // the second run reveals the generated values
	}
	if !s.has(serial.Order...) || s.variants.onNew[order] >= mostRuns {
		return false
	}
	usual := keysOf(serial.Rows)
	now := keysOf(story)
	for key := range unevenKeys(serial.Rows, story) {
		if len(now[key]) > len(usual[key]) {
			return true
		}
	}
	return false
}

// learnFromNewCopies adds run if it differs from the first run of its order in nothing but its expiring keys.
// Any other difference is ignored, because the stories do not run on new copies.
func (s *Serials) learnFromNewCopies(run Run) {
	s.variants.onNew[orderKey(run.Order()...)]++
	if s.isNewVariant(run) && s.difference(run) == "" {
		s.add(run)
	}
}
