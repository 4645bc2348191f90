package normalize

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// View is a state in the form in which it is compared.
type View struct {
	Rows    []servicelog.Row
	Answers []map[string]string         // the fields of the changes from OfAnswer, in their order
	Excused map[string][]servicelog.Row // what does not count, by the reason
}

// viewer makes the view of one state.
type viewer struct {
	*Filter
	State
	found        occurrences
	descriptions map[int32]string // of the rows that others refer to
}

// Rows returns the changes that count.
func (f *Filter) Rows(s State) []servicelog.Row { return f.View(s, Disturbance{}).Rows }

// Counts reports whether any of some changes counts.
func (f *Filter) Counts(changes ...contents.Change) bool {
	return len(f.Rows(State{Changes: changes})) > 0
}

// Disturbance is what a story has that a serial run need not have.
type Disturbance struct {
	Failures bool // a request has not succeeded, which a rate limit counts all the same
	// IsLeased reports whether a call has taken a key as a lock, and left it to expire. It may be nil.
	IsLeased func(contents.Change) bool
}

// View returns the view of a state.
func (f *Filter) View(s State, d Disturbance) View {
	f.update()
	v := viewer{Filter: f, State: s.With(s.columned()...), descriptions: map[int32]string{}}
	v.found = f.occurrencesIn(v.State)
	view := View{Excused: map[string][]servicelog.Row{}}
	for _, c := range v.all {
		whole := f.excuse(c, "")
		if whole != "" {
			f.left[c.Table] = whole
		} else if d.Failures && c.Expires && f.does(c, "", increments) {
			whole = isCounter
		} else if _, known := f.lasting[kindOf(c)]; !known && d.IsLeased != nil && d.IsLeased(c) { // only recovery code takes this lock
			whole = isLock
		}
		parts := v.rowsOf(c, whole, true)
		if isAnswer(c) {
			view.Answers = append(view.Answers, parts[""].Values)
			continue
		}
		for why, r := range parts {
			if why == "" {
				view.Rows = append(view.Rows, f.share(r))
			} else {
				view.Excused[why] = append(view.Excused[why], r)
			}
		}
	}
	// Where nothing else changes, keys that expire are the data itself. Then only a key that ends soon may be absent.
	if !slices.ContainsFunc(view.Rows, func(r servicelog.Row) bool { return !r.Expires }) {
		for i, r := range view.Rows {
			view.Rows[i].Expires = r.Ahead[expiryColumn][0] < int64(time.Minute.Seconds())
		}
	}
	return view
}

// share lets equal rows have one map of values, because the serial runs repeat most rows many times.
func (f *Filter) share(r servicelog.Row) servicelog.Row {
	if known := f.shared[r.Hash()]; known != nil && maps.Equal(known, r.Values) {
		r.Values = known
	} else if len(f.shared) < mostCached {
		f.shared[r.Hash()] = r.Values
	}
	return r
}

// rowsOf returns the part of a change that counts under the reason "", and the other parts under theirs. whole is
// the reason to leave out all of it, or "". With links, generated values tell where they recur.
func (v viewer) rowsOf(c contents.Change, whole string, links bool) map[string]servicelog.Row {
	parts, keys, form := map[string]servicelog.Row{}, map[string]string{}, v.formOf(c)
	part := func(why string) servicelog.Row {
		if _, exists := parts[why]; !exists {
			parts[why] = servicelog.Row{Table: v.showName(c.Table), Change: changeOf(c), Values: map[string]string{}, Spare: isUpdate(c) || c.Expires && c.New == nil && c.Left == 0, Expires: c.Expires}
		}
		return parts[why]
	}
	if !isUpdate(c) {
		part(whole)
	}
	for name, value := range valuesOf(c) {
		why, shownName := whole, v.showName(name)
		text, distance, is := v.normal(c, form, name, value, links)
		if why == "" {
			if why = v.excuse(c, name); why != "" {
				v.left[columnOf(c, name).String()] = why
			}
		}
		if why == "" && is == noise {
			v.noise[columnOf(c, name).String()] = true
		}
		old, was := c.Old[name]
		if isUpdate(c) && isKey(c, name) {
			keys[shownName] = v.show(c, name, text)
			continue
		} else if isUpdate(c) && was && text == servicelog.Varies && is <= noise { // the new value may be the old one by chance
			continue
		}
		r := part(why)
		if isUpdate(c) && was {
			r.Was = with(r.Was, shownName, v.show(c, name, old))
		}
		if n, err := strconv.ParseInt(text, 10, 64); err == nil && v.tokens[columnOf(c, name)] {
			r.Counters = with(r.Counters, shownName, n)
		} else {
			r.Values[shownName], r.Spare = v.show(c, name, text), r.Spare && (!isUpdate(c) || text == servicelog.Varies && is == symbol && was)
		}
		if is == ahead && !isAnswer(c) {
			r.Ahead = with(r.Ahead, shownName, distance)
		}
		parts[why] = r
	}
	for _, r := range parts {
		maps.Copy(r.Values, keys)
	}
	return parts
}

func with[V any](m map[string]V, key string, value V) map[string]V {
	if m == nil {
		m = map[string]V{}
	}
	m[key] = value
	return m
}

// normal returns a value with servicelog.Varies for each generated word. If a word lies ahead, it returns the
// sum of the distances. is says how the value is compared; that is stamp or noise for one that nothing constrains.
func (v viewer) normal(c contents.Change, form, name, value string, links bool) (text string, distance servicelog.Distance, is nature) {
	shape, words := v.wordsOf(c, form, name, value)
	if words == nil && (v.isPresent(value) || name == expiryColumn && c.Left > 0) {
		return servicelog.Varies, distance, stamp
	} else if words == nil {
		return value, distance, fixed
	}
	var b strings.Builder
	for n, between := range strings.Split(shape, hole) {
		if b.WriteString(between); n == len(words) {
			break
		}
		w := words[n]
		switch t, isTime := timeOf(w.text, v.Time); {
		case w.is == fixed, w.is != symbol && !isTime:
			b.WriteString(w.text)
			continue
		case w.is == ahead:
			d := v.distance(t)
			distance, is = servicelog.Distance{distance[0] + d[0], distance[1] + d[1]}, ahead
		case w.is == symbol && v.isLinked(w.at):
			if is != ahead {
				is = symbol
			}
		case w.is == symbol, w.is == stamp && !v.Time.IsZero() && t.Sub(v.Time) > time.Minute:
			is = max(is, noise)
		}
		if b.WriteString(servicelog.Varies); w.is == symbol && links {
			b.WriteString(v.links(w))
		}
	}
	return b.String(), distance, max(is, stamp)
}

// links says where a generated word recurs, if serial runs have a rule for that.
func (v viewer) links(w word) (text string) {
	u := v.symbols[w.at]
	if u == nil {
		return ""
	}
	if u.unique && v.found[w.at][w.text].count > 1 {
		text = "[repeated]"
	}
	if u.home == nil {
		return text
	}
	home, table := v.found[*u.home][w.text], v.showName(u.home.table)
	if home.count == 0 {
		return text + "[not in " + table + "]"
	} else if w.at.table == servicelog.AnswerTable { // later requests may change that row
		return text + "[in " + table + "]"
	}
	if _, known := v.descriptions[home.first]; !known {
		target := v.at(int(home.first))
		v.descriptions[home.first] = list(v.rowsOf(target, v.excuse(target, ""), false)[""].Values)
	}
	return text + "[" + strings.TrimSuffix(table+": "+v.descriptions[home.first], ": ") + "]"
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
