package logs

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
)

// reader collects the events of all files, and merges them.
type reader struct {
	*Options
	messages
	leftOut
	files       []*file
	size, done  int64 // bytes of all files, and those read so far
	lines       place // the last place of the files read so far
	columns     *columns
	glossary    glossary
	units       map[string]time.Duration // by name of a field
	events      []event
	details     []detail // details[0] is empty
	processes   *names
	keys        *names
	format      history.Format // of Jepsen's files; "" for others
	reading     verdict.Reading
	wordings    wordings
	lastLines   map[int32]event // by process
	fileClients bool            // clients are named by their files
	invokes     []operationSet  // by process: the operations whose requests it logs

	// What the events say about their clock.
	calendar    calendar
	stamps      [stampCount]span
	resolutions []time.Duration // by process
	unitStated  bool
	indexed     int64 // number of events with an index
	first       place // of the first event with the index 0
	restarted   place // of such an event in a later file
	recorded    bool  // a file has the header of a run
	smallTTL    place // of a lease that is too short to be in nanoseconds
	longestTTL  time.Duration

	// The clock.
	timeless, wall bool
	zero           int64
}

func newReader(o *Options, files []*file) *reader {
	r := &reader{
		Options: o, files: files, columns: newColumns(&o.Fields, len(files) > 1), glossary: glossary{o.Words, map[string]meaning{}},
		units: map[string]time.Duration{}, details: []detail{{}}, resolutions: []time.Duration{0},
		processes: newNames(o.NameCase), keys: newNames(o.NameCase),
		messages: messages{phrases: sync.OnceValue(o.chosenPhrases), sources: sources{hosts: map[string]bool{}}}, lastLines: map[int32]event{},
	}
	for _, f := range files {
		r.size, f.offset = r.size+f.size, math.MaxUint32
	}
	return r
}

// readFile adds the events of a file.
func (r *reader) readFile(f *file, src stream.Source) error {
	f.offset = uint32(r.lines)
	in, _, err := stream.Unpack(stream.Counted(stream.Start(src), func(n int) {
		if r.done += int64(n); r.Progress != nil {
			r.Progress(r.done)
		}
	}))
	if err == nil {
		in, err = stream.Decode(in)
	}
	if err != nil {
		return f.errorf(1, "%v", err)
	}
	lines, err := r.rowsOf(f, in)
	if err != nil {
		return err
	}
	from := len(r.events)
	row := rows.Row{Line: 1}
	for err == nil {
		if err = lines.Next(&row); int64(f.offset)+int64(row.Line) >= math.MaxUint32 {
			err = stream.ErrTooLarge
		}
		r.lines = place(f.offset) + place(row.Line)
		if err == nil {
			err = r.add(f, &row)
		}
		if _, placed := errors.AsType[*history.SyntaxError](err); placed {
			return err
		}
		switch {
		case err == nil, err == io.EOF:
		case errors.Is(err, io.ErrUnexpectedEOF) && len(r.events) == from:
			return f.errorf(row.Line, "not a history: it ends in the middle of its first event")
		case errors.Is(err, io.ErrUnexpectedEOF):
			f.cut = row.Line
			r.reading.Gaps = append(r.reading.Gaps, r.where(r.lines)+": the file is cut off here, so events are missing: get all of it, or remove the last line")
		default:
			return f.errorf(row.Line, "%v", err)
		}
	}
	if len(r.events) == from && len(r.files) > 1 {
		f.silent = row.Line > 1
		r.note("%s has no events", f.name)
	}
	markBackward(r.events[from:])
	return nil
}

func (r *reader) rowsOf(f *file, in *bufio.Reader) (rows.Reader, error) {
	begin, _ := in.Peek(stream.Peek)
	switch r.formatOf(begin) {
	case history.FormatJSONL, FormatText:
		return rows.JSON(in, r.Fields.isRead), nil
	case FormatCSV:
		t, line, err := rows.Table(in, &r.Fields)
		if err != nil {
			return nil, f.errorf(line, "%v", err)
		}
		return t, nil
	}
	s, err := history.NewScanner(in, history.ReadOptions{Name: f.name, Format: r.Format})
	if syntax, ok := errors.AsType[*history.SyntaxError](err); ok {
		return nil, f.errorf(syntax.Line, "not a history, or in an unknown format: it begins with %s; want lines of text with times, JSON, a table with a header such as time,process,type,f,key, or a history of Jepsen", quote(firstLine(begin)))
	} else if err != nil {
		return nil, err
	}
	r.format = s.Format()
	return rows.Jepsen(s), nil
}

// extend appends to a slice that grows with the logs. When it is full, the size of the files tells how
// much room it will need, so that it is not held twice.
func extend[T any](r *reader, s []T, v T) []T {
	if n := len(s); n == cap(s) && n >= 1<<16 && r.size > r.done {
		s = slices.Grow(s, min(int(1.05*float64(n)*float64(r.size-r.done)/float64(r.done)), MaxEvents-n)+1)
	}
	return append(s, v)
}

// keep adds an event.
func (r *reader) keep(e event) error {
	if len(r.events) == MaxEvents {
		return fmt.Errorf("the logs have more than %d events: split them by lock or by time", MaxEvents)
	}
	r.events = extend(r, r.events, e)
	r.countTime(&e)
	return nil
}

func (r *reader) countTime(e *event) {
	s := &r.stamps[e.stamp]
	s.add(e.time)
	if s.at = cmp.Or(s.at, e.at); e.stamp == localDate {
		fileAt(r.files, e.at).dates.add(e.time)
	}
}

// settle runs after the last file. It reports the fields and values that were not read.
func (r *reader) settle() error {
	if err := r.columns.checkRules(); err != nil {
		return err
	}
	if col, f, at := r.columns.standIn(); col != nil && (f != fieldKey || r.wordings.otherAt == 0 || col.varies && rankOf(col.name, f) >= 0) {
		return r.errorAt(at, "%s", col.offer(f))
	}
	r.settleWording()
	if err := r.settleUnread(); err != nil {
		return err
	}
	r.settleSources()
	if ignored := r.columns.ignored(); len(ignored) > 0 {
		r.note("these fields were not read (--field): %s", listNames(ignored))
	}
	if r.fileClients {
		r.note(`each file without a "process" counts as one client`)
	}
	return r.keepLastLines()
}

// fileAt returns the file of a place. The files must have been read up to it.
func fileAt(files []*file, at place) *file {
	return files[max(sort.Search(len(files), func(i int) bool { return place(files[i].offset) >= at })-1, 0)]
}

// locate returns the file and the line of a place.
func locate(files []*file, at place) (*file, int) {
	f := fileAt(files, at)
	return f, int(uint32(at) - f.offset)
}

func where(files []*file, at place) string {
	f, line := locate(files, at)
	return fmt.Sprintf("%s:%d", f.name, line)
}

func (r *reader) where(at place) string { return where(r.files, at) }

func (r *reader) errorAt(at place, format string, args ...any) error {
	f, line := locate(r.files, at)
	return f.errorf(line, format, args...)
}

// problem counts how often one kind of doubt occurs, and describes the first occurrence.
type problem struct {
	text  string
	count int
}

// add counts an occurrence. It calls describe only for the first one.
func (p *problem) add(describe func() string) {
	if p.count++; p.count == 1 {
		p.text = describe()
	}
}

func (p *problem) appendTo(all *[]string) {
	switch {
	case p.count == 1:
		*all = append(*all, p.text)
	case p.count > 1:
		*all = append(*all, fmt.Sprintf("%s (%d such cases)", p.text, p.count))
	}
}
