package logs

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// sources records which rules and clients the events came from. Messages that name no lock may be about
// different ones, and a client that says nothing may hold any.
type sources struct {
	used      []string // the files of phrases that explained events
	keyless   []string // the built-in ones whose holds name no lock
	ownEvents bool     // an event matches no built-in phrase
	ownGrant  place    // the first such grant that names no lock
	plainAt   place    // the first event in plain words that names no lock
	plainText []byte

	hosts       map[string]bool // the names in lines that are no events
	clientField string          // the field that named the client of the first message
}

// recordSource records the event of the current row. from is the file of its rule, or nil.
func (r *reader) recordSource(from *source, e *event) {
	if from != nil && !slices.Contains(r.used, from.name) {
		r.used = append(r.used, from.name)
	}
	if r.clientField == "" && r.match.found() {
		r.clientField = string(r.columns.get(fieldProcess).Name)
	}
	switch r.ownEvents = r.ownEvents || !r.match.wellKnown; {
	case e.key != 0:
	case from != nil && from.builtIn && e.phase == done && !slices.Contains(r.keyless, from.name):
		r.keyless = append(r.keyless, from.name)
	case r.match.plain && r.plainAt == 0:
		r.plainAt, r.plainText = e.at, slices.Clone(r.match.text)
	case e.grants() && r.ownGrant == 0 && !r.match.wellKnown && r.phrases().match([][]byte{r.columns.get(fieldF).Text}).op == noOperation:
		r.ownGrant = e.at
	}
}

// settleSources says which phrases were used, and records why the messages cannot be judged or cannot pass.
func (r *reader) settleSources() {
	unread := func(format string, args ...any) {
		r.reading.Unread = append(r.reading.Unread, fmt.Sprintf(format, args...))
	}
	if len(r.used) > 0 {
		r.note("the lines were read with the phrases of %s (--phrases)", strings.Join(r.used, " and "))
	}
	switch names := r.keyless; {
	case len(names) > 1:
		unread("%s have different locks: check one at a time, as in --phrases %s", strings.Join(names, " and "), names[0])
	case len(names) == 1 && r.ownGrant != 0 && r.software == nil:
		unread("%s: other lines seem to be those of %s: add --phrases %[2]s if this grant is about its lock, or else --phrases %s", r.where(r.ownGrant), names[0], NoPhrases)
	case len(names) == 1:
		r.note("%s does not name its lock, so all logs count as those of one cluster", names[0])
	}
	if r.plainAt != 0 && (len(r.keys.all) > 1 || len(r.keyless) > 0) {
		unread("%s: this line may be about another lock, so %s", r.where(r.plainAt), unknownWord("message", operationWords, r.plainText))
	}
	if r.inWords && len(r.events) > 0 {
		r.doubtSilence()
	}
}

// doubtOneClient keeps the logs of a single client from passing, because they cannot show an overlap.
// A history is complete even with one client. Events count as one if lockcheck or Jepsen recorded them,
// or if they are not messages and lack the dates by which other logs could be merged with them.
func (r *reader) doubtOneClient() {
	if !r.inWords && (!r.wall || r.recorded || r.format != "") {
		return
	}
	var only *event
	usesLock := r.inWords
	for i := range r.events {
		e := &r.events[i]
		if e.op == noOperation {
			continue
		}
		if only = cmp.Or(only, e); e.process != only.process {
			return
		}
		usesLock = usesLock || e.op <= lost
	}
	if only != nil && usesLock {
		r.reading.Gaps = slices.Insert(r.reading.Gaps, 0,
			fmt.Sprintf("only %s logs anything about the lock: add the logs of the other clients, from before they asked for it. %s", r.nameOf(only), r.shareAdvice()))
	}
}

// replicaSuffix matches the part of a name that tells replicas apart.
var replicaSuffix = regexp.MustCompile(`[-_.][a-z\d]+$|\d+$`)

// doubtSilence records the files and the replicas that say nothing about the lock.
func (r *reader) doubtSilence() {
	if r.Words.ignoresRest() {
		return
	}
	var silent problem
	doubt := func(name string) {
		silent.add(func() string {
			return name + " has no known line about the lock, so it may have held it all the time: add the earlier part of its log, or --value 'ignore=*' if it did not"
		})
	}
	for _, f := range r.files {
		if f.silent {
			doubt(f.name)
		}
	}
	services := map[string]bool{}
	for _, name := range r.processes.all[1:] {
		services[cmp.Or(replicaSuffix.ReplaceAllString(name, ""), name)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(r.hosts)) {
		if r.processes.ids[name] == 0 && services[replicaSuffix.ReplaceAllString(name, "")] {
			doubt(quote(name))
		}
	}
	silent.appendTo(&r.reading.Gaps)
}
