package logs

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// event is a line of a log. It takes 32 bytes, because all events are in memory to be sorted.
type event struct {
	time         int64
	at           place
	process, key int32
	index        int32     // -1 for none
	detail       int32     // index in reader.details
	op           operation // noOperation for an event that is not a client's
	phase        phase
	stamp        stamp
	flags        flags
}

type flags uint8

const (
	pastTense  flags = 1 << iota // one word, such as "acquired", gave both the operation and its outcome
	backward                     // its file has the newest line first
	standalone                   // it is an answer, and its client never logs the requests of this operation
	lastSign                     // it is the last evidence of a hold that was never released
	firstSign                    // it is a renewal of a hold whose grant is in no line, or the request of that renewal
	// Events with waits or alive only help to follow holds. They have the operation skip, and are not written.
	waits // its client does not hold the lock
	alive // it is the latest line of its client
)

// detail has the fields that most events lack.
type detail struct {
	token, ttl, until, op int64
	text                  *texts
	untilStamp            stamp
	hasToken, hasOp       bool
	delivery              history.Delivery
}

type texts struct{ f, client, error, value string }

// completes reports whether the event ends an operation.
func (e *event) completes() bool {
	return e.op != noOperation && e.op != lost && e.op != skip && e.phase != invoked
}

func (e *event) grants() bool { return e.op == acquire && e.phase == done }

// endsHold reports whether a client that held the lock no longer believes that it does.
func (e *event) endsHold() bool {
	return e.op == lost || e.op == renew && e.phase == failed || e.op == release && (e.phase == invoked || e.flags&standalone != 0)
}

// notClients are the processes whose events are not operations on a lock.
var notClients = []string{history.Harness, history.Nemesis, history.Observer, history.Resource}

// add adds the event of a row.
func (r *reader) add(f *file, row *rows.Row) error {
	c, e := r.columns, event{at: r.lines, index: -1}
	if isEvent, err := r.readRow(f, row); err != nil || !isEvent {
		return err
	}
	what := r.meaningOfRow()
	process := c.get(fieldProcess).Text
	key := c.get(fieldKey).Text
	isClient := !isOneOf(process, notClients)
	if isClient {
		c.skip(fieldClient)
		c.skip(fieldOp)
		if understood, err := r.readWords(&e, what); !understood {
			return err
		}
		if len(key) == 0 && !r.match.found() {
			key = captured(what.wildcard, c.get(fieldF).Text, fieldKey)
		}
		if len(process) == 0 {
			process = captured(what.wildcard, c.get(fieldF).Text, fieldProcess)
		}
		if e.grants() {
			r.compareWording(what, key)
		}
	} else {
		process, e.phase = bytes.ToLower(process), r.glossary.lookup(c.get(fieldType).Text).phase
		if e.phase == noPhase {
			return errors.New(c.lacks(fieldType))
		}
	}
	if len(process) == 0 {
		if (row.Text || r.match.found()) && c.clientFields() == "" {
			return errors.New(noClient + "keep the prefix of kubectl logs --prefix or docker compose logs, or mark the host in each pattern, as in --value 'acquired=[{process}] * got lock {key}'")
		}
		if r.hasProcesses(f) || slices.ContainsFunc(c.unread, (*column).mayNameClient) {
			return errors.New(c.lacks(fieldProcess))
		}
		if len(r.files) == 1 {
			return errors.New(noClient + "name their field with " + fieldFlag(fieldProcess, "NAME"))
		}
		process = []byte(f.client)
	}
	r.fileClients = r.fileClients || string(process) == f.client && r.columns.byName[fileField] == nil
	if err := r.readFields(f, &e, process, key); err != nil {
		return err
	}
	r.recordSource(what.source, &e)
	if isClient {
		r.observe(&e)
	} else if string(process) == history.Harness && r.details[e.detail].text.f == history.Run {
		if r.recorded {
			return errors.New("a second run begins here, and two runs share no clock: check them one by one")
		}
		r.recorded = true
	}
	return r.keep(e)
}

// noClient begins the error for a single file that names no client. Advice for its format completes it.
const noClient = "the line does not say which client wrote it, and the log of one client cannot show an overlap: add the files of the other clients. " +
	"If this file has several clients, "

// hasProcesses reports whether the last event of the current file names its process.
func (r *reader) hasProcesses(f *file) bool {
	e := r.lastEventOf(f)
	return e != nil && r.processes.all[e.process] != f.client
}

// lastEventOf returns the last event of the file being read, or nil.
func (r *reader) lastEventOf(f *file) *event {
	if n := len(r.events); n > 0 && r.events[n-1].at > place(f.offset) {
		return &r.events[n-1]
	}
	return nil
}

// readFields sets the names, the time and the details of an event.
func (r *reader) readFields(f *file, e *event, process, key []byte) (err error) {
	c := r.columns
	if e.process, err = r.processes.id(process); err != nil {
		return err
	}
	if e.key, err = r.keys.id(key); err != nil {
		return err
	}
	when, err := r.rowTime()
	if err != nil {
		return err
	}
	e.time, e.stamp = when.time, when.stamp
	f.follow(when)
	r.recordResolution(e, when.text)
	if index, found, err := wholeNumber(c.get(fieldIndex)); err != nil {
		return err
	} else if found && index >= 0 && index < math.MaxInt32 {
		r.setIndex(e, int32(index))
	}
	var d detail
	if d.token, d.hasToken, err = wholeNumber(c.get(fieldToken)); err != nil {
		return err
	}
	if d.ttl, err = r.parseTTL(c.get(fieldTTL)); err != nil {
		return wrongCell(c.get(fieldTTL), err)
	}
	if d.until, d.untilStamp, err = r.parseTime(c.get(fieldUntil)); err != nil {
		return wrongCell(c.get(fieldUntil), err)
	}
	if dated := func(s stamp) bool { return s >= epochMicros }; d.until != 0 && dated(e.stamp) && d.untilStamp == relative || d.untilStamp > localDate {
		return wrongCell(c.get(fieldUntil), errors.New("want the date at which the client stops believing that it holds the lock"))
	}
	switch strings.ToLower(string(c.get(fieldSent).Text)) { // logs may use this name for something else
	case "true":
		d.delivery = history.Sent
	case "false":
		d.delivery = history.NotSent
	}
	t := texts{error: string(c.get(fieldError).Text), value: jsonValue(c.get(fieldValue), e.op)}
	if e.op == noOperation {
		t.f, t.client = strings.ToLower(string(c.get(fieldF).Text)), string(toUTF8(c.get(fieldClient).Text))
		if d.op, d.hasOp, err = wholeNumber(c.get(fieldOp)); err != nil {
			return err
		}
	}
	if t != (texts{}) || e.op == noOperation {
		d.text = new(t)
	}
	if d != (detail{}) {
		e.detail, r.details = int32(len(r.details)), extend(r, r.details, d)
	}
	return nil
}

func (r *reader) setIndex(e *event, index int32) {
	e.index = index
	if r.indexed++; index != 0 {
		return
	}
	if r.first = cmp.Or(r.first, e.at); fileAt(r.files, r.first) != fileAt(r.files, e.at) {
		r.restarted = cmp.Or(r.restarted, e.at)
	}
}

// observe records the columns that a client's event leaves unread.
func (r *reader) observe(e *event) {
	c := r.columns
	if len(c.unread) == 0 {
		return
	}
	expected := []field{fieldTime, fieldType, fieldKey, fieldValue, fieldToken, fieldTTL}
	switch {
	case e.op != acquire:
		expected = expected[:2]
	case !e.grants():
		expected = expected[:4]
	}
	c.observe(e.at, slices.DeleteFunc(expected, func(f field) bool { return len(c.get(f).Text) > 0 || f == fieldKey && e.key != 0 }))
}

func wrongCell(c rows.Cell, err error) error {
	return fmt.Errorf("%s is %s: %w", quote(c.Name), quote(c.Text), err)
}

func wholeNumber(c rows.Cell) (n int64, found bool, err error) {
	if len(c.Text) == 0 {
		return 0, false, nil
	}
	d, ok := notation.ParseDecimal(c.Text)
	if !ok || d.Billionths != 0 || d.Whole > 1<<53 && bytes.ContainsAny(c.Text, "eE") { // the last digits of the latter are lost
		return 0, false, wrongCell(c, fmt.Errorf("want a whole number with all its digits; if the field means something else, add --ignore %s", shell.Quote(normalName(string(c.Name)))))
	}
	return d.Whole, true, nil
}

// shortestTTL is the shortest lease that a log with dates can be assumed to give in nanoseconds.
const shortestTTL = 10 * time.Millisecond

// parseTTL returns a lease in nanoseconds, or 0 for none.
func (r *reader) parseTTL(c rows.Cell) (int64, error) {
	if len(c.Text) == 0 {
		return 0, nil
	}
	unit := cmp.Or(r.TTLUnit, r.unitOf(c.Name))
	d, isNumber := notation.ParseDecimal(c.Text)
	ttl, ok := d.Times(cmp.Or(unit, time.Nanosecond))
	if !isNumber {
		lease, err := time.ParseDuration(strings.ToLower(strings.ReplaceAll(string(c.Text), " ", "")))
		ttl, ok, unit = int64(lease), err == nil, time.Nanosecond
	}
	switch {
	case !ok || ttl < 0 || ttl > longestLog:
		return 0, errors.New(`want a lease such as "30s"`)
	case unit != 0:
		r.longestTTL = max(r.longestTTL, time.Duration(ttl))
	case d != notation.Decimal{} && ttl < int64(shortestTTL):
		r.smallTTL = cmp.Or(r.smallTTL, r.lines)
	}
	return ttl, nil
}

// jsonValue returns the value of an event as compact JSON, or "" if it has none.
func jsonValue(c rows.Cell, op operation) string {
	text := c.JSON
	switch {
	case op == acquire && isOneOf(c.Text, readModes):
		return readMode
	case text != nil:
	case len(c.Text) == 0:
		return ""
	case isOneOf(c.Text, []string{"true", "false"}): // spreadsheets write them in capitals
		text = bytes.ToLower(c.Text)
	case json.Valid(c.Text):
		text = c.Text
	default:
		text, _ = json.Marshal(string(toUTF8(c.Text)))
	}
	var compact bytes.Buffer
	_ = json.Compact(&compact, text) // it is valid
	return compact.String()
}

// readMode is the value of a reader's acquire.
const readMode = `"read"`
