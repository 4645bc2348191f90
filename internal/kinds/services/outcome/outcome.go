// Package outcome turns the changes that requests made to the data into rows that can be compared. It learns
// from serial runs what is a lock and what is noise.
package outcome

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Changes are the changes to all stores at one moment.
type Changes = []contents.Change

// column names a column, or a path in its JSON without the indexes. The name "" stands for whole rows.
type column struct{ table, name string }

func (c column) String() string { return strings.TrimSuffix(c.table+"."+c.name, ".") }

// Filter knows which changes count. Its methods must not be called concurrently.
type Filter struct {
	Now time.Time // of the latest observation; dates count by their distance from it

	locks
	ignored   []*ignore
	skipped   map[column]string // says why
	expiring  map[string]bool   // tables that count although their keys expire
	noise     map[noisy]*noise
	amounts   map[string][]string // the tables of a queue, each with the only columns that count; nil except for a worker
	queues    map[place]bool      // says whether a name in amounts means an SQL table or a key
	usual     map[string]bool     // if not nil, the only tables that count
	hide      func(string) string
	aliases   map[string]int      // numbers for the values that cannot be shown
	namesakes map[string][]string // the names that have the same masked form
	left      map[string]string   // why each name was left out, for Notes
}

// ignore is an entry of --ignore.
type ignore struct {
	text    string
	pattern *regexp.Regexp
	used    bool
}

// NewFilter returns a filter that has learnt nothing. hide masks the secrets in a text.
func NewFilter(ignored []string, hide func(string) string) *Filter {
	f := &Filter{
		locks: newLocks(), skipped: map[column]string{}, expiring: map[string]bool{}, noise: map[noisy]*noise{},
		hide: hide, aliases: map[string]int{}, namesakes: map[string][]string{}, left: map[string]string{},
	}
	for _, text := range ignored {
		name := regexp.QuoteMeta(strings.ToValidUTF8(strings.TrimPrefix(strings.TrimSpace(text), "public."), "?"))
		f.ignored = append(f.ignored, &ignore{text: text, pattern: regexp.MustCompile(`(?i)^(?:\w+[. ])?` + strings.ReplaceAll(name, `\*`, ".*") + `(?:$|\.)`)})
	}
	return f
}

// Reasons to leave out a table or a column.
const (
	isLock       = "locks"
	isExpiring   = "keys that expire"
	isNoise      = "values that differ between equal runs"
	isBackground = "changed by idle copies"
	isCounter    = "counters"
	isQueue      = "the queue's bookkeeping"
	isUnusual    = "no effect of an undisturbed run"
	isIgnored    = "--ignore"
)

// skips reports whether a column of a row does not count, and remembers why.
func (f *Filter) skips(c contents.Change, name string) bool {
	at := columnOf(c, name)
	why := f.skipped[at]
	for _, i := range f.ignored {
		byKey := column{cmp.Or(c.New[contents.KeyColumn], c.Old[contents.KeyColumn]), at.name}
		if i.pattern.MatchString(at.String()) || contents.Pattern(byKey.table) == c.Table && i.pattern.MatchString(byKey.String()) {
			why, i.used = isIgnored, true
		}
	}
	switch {
	case f.tables[kindOf(c)] || f.columns[at]:
		why = isLock
	case c.Expires && !f.expiring[c.Table]:
		why = isExpiring
	case why == "" && f.usual != nil && !f.usual[c.Table] && c.Server != servicelog.API && c.Table != contents.Schema:
		why = isUnusual
	}
	if why != "" {
		f.left[at.String()] = why
	}
	return why != ""
}

// SkipBackground leaves out what idle copies have changed.
func (f *Filter) SkipBackground(idle Changes) {
	for _, c := range flatten(idle) {
		if !isUpdate(c) {
			f.skipped[columnOf(c, "")] = isBackground
		}
		for name := range valuesOf(c) {
			if !isKey(c, name) {
				f.skipped[columnOf(c, name)] = isBackground
			}
		}
	}
}

// IsBackground reports whether idle copies change a table.
func (f *Filter) IsBackground(table string) bool {
	for at, why := range f.skipped {
		if at.table == table && why == isBackground {
			return true
		}
	}
	return false
}

// Confine leaves out the tables in which none of some serial runs has an effect. Jobs and workers keep their failures,
// refusals and retries in such tables.
func (f *Filter) Confine(serial ...Changes) {
	usual := map[string]bool{}
	for _, c := range slices.Concat(serial...) {
		usual[c.Table] = usual[c.Table] || len(f.Rows(Changes{c})) > 0
	}
	f.usual = usual
}

// SkipCounter leaves out a table whose only job is to hand out numbers.
func (f *Filter) SkipCounter(table string) { f.skipped[column{table, ""}] = isCounter }

// ChooseExpiring decides which expiring keys count, by the changes of a request alone and twice in a row.
// Most are caches and sessions. They count if the request changes nothing else, or if their values add up.
// counters are the tables that it increments, as a rate limiter does even for a refused request.
func (f *Filter) ChooseExpiring(once, twice Changes, counters []string) {
	nothingElse := len(f.Rows(once)) == 0
	for _, c := range once {
		if !c.Expires || f.expiring[c.Table] {
			continue
		}
		f.expiring[c.Table] = true
		addsUp := slices.ContainsFunc(servicelog.Compare(f.Rows(once), f.Rows(twice)), func(d servicelog.Difference) bool {
			return d.Table == f.showName(c.Table) && len(d.Now) == len(d.Serial)
		})
		if f.expiring[c.Table] = nothingElse || addsUp && !slices.Contains(counters, c.Table); f.expiring[c.Table] {
			delete(f.left, c.Table)
		}
	}
}

// Rows returns the changes that count.
func (f *Filter) Rows(changes Changes) (rows []servicelog.Row) {
	all := flatten(changes)
	for _, c := range all {
		c, ok := f.withoutBookkeeping(c)
		if !ok || f.skips(c, "") {
			continue
		}
		if r, counts := f.row(c, all); counts {
			rows = append(rows, r)
		}
	}
	return rows
}

// counterName matches the names of fencing tokens, versions and counts of attempts.
var counterName = regexp.MustCompile(`(?i)fenc(e|ing)|(token|epoch|version|revision|generation|attempts|retries)([:/].*)?(\.value)?$`)

// row returns the row for a change. It looks for the targets of references among others.
func (f *Filter) row(c contents.Change, others Changes) (r servicelog.Row, counts bool) {
	r = servicelog.Row{Table: f.showName(c.Table), Change: changeOf(c), Values: map[string]string{}, Was: map[string]string{}, Counters: map[string]int64{}}
	substance := false
	for name, value := range valuesOf(c) {
		shown := f.rename(c, name, value, others)
		if f.skips(c, name) {
			continue
		}
		if old, was := c.Old[name]; was && isUpdate(c) && !isKey(c, name) {
			if old = f.rename(c, name, old, others); old == shown {
				continue
			}
			r.Was[f.showName(name)] = f.show(c, name, old)
		}
		if n, err := strconv.ParseInt(shown, 10, 64); err == nil && isCounterColumn(c, name) {
			r.Counters[f.showName(name)] = n
		} else {
			r.Values[f.showName(name)], substance = f.show(c, name, shown), substance || !isKey(c, name)
		}
	}
	r.Spare = !substance && len(r.Counters) > 0 && (isUpdate(c) || c.New[contents.KeyColumn] != "")
	return r, substance || r.Spare || !isUpdate(c)
}

func isCounterColumn(c contents.Change, name string) bool {
	old, _ := strconv.Atoi(c.Old[name]) // anything else counts as 0
	now, _ := strconv.Atoi(c.New[name])
	return now >= old && !isKey(c, name) && (counterName.MatchString(name) || name == contents.ValueColumn && counterName.MatchString(c.Table))
}

// showName returns the name of a table or a column as reports may have it. Names that differ stay different.
func (f *Filter) showName(name string) string {
	shown := strings.ToValidUTF8(f.hide(name), "?")
	if shown == name {
		return name
	}
	if !slices.Contains(f.namesakes[shown], name) {
		f.namesakes[shown] = append(f.namesakes[shown], name)
	}
	if i := slices.Index(f.namesakes[shown], name); i > 0 { // the first keeps the name that the calls have for it
		return fmt.Sprintf("%s#%d", shown, i+1)
	}
	return shown
}

func isSecret(c contents.Change, name, value string) bool {
	switch {
	case value == servicelog.Varies || value == null:
		return false
	case name == contents.KeyColumn: // in a store it names the row, and in a call it is the key of the API
		return c.Server == servicelog.API
	case name == contents.ValueColumn:
		name = c.Table
	}
	return secret.IsField(name, value)
}

// show returns a value as reports may have it. Values that differ stay different.
func (f *Filter) show(c contents.Change, name, value string) string {
	const longest = 60
	shown := strings.ToValidUTF8(secret.HideFields(f.hide(value)), "?")
	if isSecret(c, name, value) {
		shown = secret.Mask
	} else if runes := []rune(shown); len(runes) > longest {
		shown = string(runes[:longest]) + "…"
	}
	if shown == value {
		return value
	}
	f.aliases[value] = cmp.Or(f.aliases[value], len(f.aliases)+1)
	return fmt.Sprintf("%s#%d", shown, f.aliases[value])
}

// OfBody returns the body of an answer as a change, so that a filter can learn its noise.
func OfBody(body string) Changes { return Changes{{Table: "answer", New: contents.Row{"body": body}}} }

// Body returns the body of an answer without noise and secrets.
func (f *Filter) Body(body string) string {
	c := flatten(OfBody(body))[0]
	r, _ := f.row(c, nil)
	return f.show(c, "", strings.ReplaceAll(list(r.Values), "body.", ""))
}

func list(values map[string]string) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != servicelog.Varies {
			all = append(all, name+"="+values[name])
		}
	}
	return strings.Join(all, " ")
}

// Notes says what the filter has left out so far, and which entries of --ignore have matched nothing.
func (f *Filter) Notes() (notes []string) {
	const most = 8
	var parts []string
	for _, why := range []string{isQueue, isNoise, isExpiring, isCounter, isBackground, isUnusual, isLock, isIgnored} {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(f.left)), func(name string) bool { return f.left[name] != why })
		if len(names) > most {
			names = append(names[:most], fmt.Sprintf("and %d more", len(names)-most))
		}
		if len(names) > 0 {
			parts = append(parts, fmt.Sprintf("%s (%s)", f.hide(strings.Join(names, ", ")), why))
		}
	}
	if parts != nil {
		notes = append(notes, "not compared: "+strings.Join(parts, "; "))
	}
	for _, i := range f.ignored {
		if !i.used {
			notes = append(notes, fmt.Sprintf("--ignore %s matched nothing that changed", i.text))
		}
	}
	return notes
}
