package logs

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// These fields name a message's lock and host without --field. The first one in a list wins.
var (
	lockFields = []string{"lock", "lock_name", "lockName", "lock_key", "lockKey", "lock.name"}
	hostFields = []string{"pod", "pod_name", "kubernetes.pod_name", "kubernetes.pod.name", "resource.labels.pod_name", "@logStream", "logStreamName", "hostname", "_HOSTNAME", "host.name", "host", "instance"}
)

// messages is the reader's state for rows whose event is in a free-text message.
type messages struct {
	sources
	phrases func() Words // compiled on first use, because a history needs none
	message rows.Message
	match   match // of the current row; the zero value if its fields tell its event
	inWords bool  // an event was found in a message or in a line of text
	request place // the first line that a server wrote about a request
}

// readRow makes a row the current one, and finds the fields that only its words give. It reports false
// for a row that is no event.
func (r *reader) readRow(f *file, row *rows.Row) (isEvent bool, err error) {
	c, m := r.columns, &r.message
	r.match, m.Times, m.Host, m.PID = match{}, m.Times[:0], nil, nil
	var line []byte
	if row.Text {
		line = row.Cells[0].Text
	} else if err := r.load(f, row); err != nil || r.namesEvent() {
		return true, err
	}
	cells := len(row.Cells)
	m.Read(row)
	split := row.Text || len(row.Cells) > cells
	found := r.explain(m, split)
	if split {
		if err := r.load(f, row); err != nil {
			return false, err
		}
	}
	if !row.Text && r.matchesOnlyEnd(&found) {
		found = match{}
	}
	inField := r.hasOperationField(row)
	switch {
	case row.Aside && (found.op == noOperation || found.wildcard == nil && len(m.Times) == 0):
		return false, nil
	case row.Text && inField, !found.found() && r.namesEvent(): // the text has the fields of an event
		r.inWords = r.inWords || !inField
		r.supplyPlace(f, row)
		return true, nil
	case inField && (found.op == noOperation || found.wellKnown && !bytes.Contains(c.get(fieldF).Text, found.text)):
		return true, nil // readWords reports its unknown operation
	case row.Text && !found.found() && r.inHistory(f) && !r.Words.ignoresRest():
		return false, fmt.Errorf("not JSON: %s; remove such lines, or leave them out with --value 'ignore=*'", quote(line))
	case found.op == noOperation:
		r.passTime(f, row)
		if !found.ignore {
			r.leaveOut(line, row)
		}
		return false, nil
	case serverRequest.Match(line):
		return false, errRequests
	case row.Text && len(m.Times) == 0 && len(c.get(fieldTime).Text) == 0:
		if !r.continuesEntry(f, row, &found) {
			return false, r.leaveTimeless(line, &found)
		}
		m.Times = append(m.Times, rows.Cell{Text: f.previous.text})
	}
	r.match, r.inWords = found, true
	r.supplyWords(row)
	r.supplyPlace(f, row)
	return true, nil
}

// inHistory reports whether the current file numbers its events. A line of text in it is a damaged event.
func (r *reader) inHistory(f *file) bool {
	e := r.lastEventOf(f)
	return e != nil && e.index >= 0
}

// matchesOnlyEnd reports whether a user's rule matched only the end of the field that --field f names.
// That field is the whole message, so it has no header.
func (r *reader) matchesOnlyEnd(found *match) bool {
	return r.Fields.mapped[fieldF] != nil && !found.wellKnown && !found.ignore &&
		len(found.header) > 0 && bytes.HasPrefix(r.columns.get(fieldF).Text, found.header)
}

// hasOperationField reports whether the row has an "f" that is no message. In a sentence, an unknown
// "f=x" may mean anything.
func (r *reader) hasOperationField(row *rows.Row) bool {
	f := r.columns.get(fieldF)
	inSentence := row.Text && len(r.message.Sentences) > 0 && r.Fields.mapped[fieldF] == nil
	return len(f.Text) > 0 && !isMessage(f.Name) && (!inSentence || r.namesEvent())
}

// continuesEntry reports whether a line without a time belongs to the one above it. .NET indents such a
// message, and java.util.logging begins it with its level.
func (r *reader) continuesEntry(f *file, row *rows.Row, found *match) bool {
	belowTime := f.previous.at == r.lines-1 && f.previous.stamp != noStamp
	return belowTime && r.message.Host == nil && !found.wellKnown && (row.Indented || len(found.header) > 0)
}

// isMessage reports whether a field has sentences. "event" may have either those or the names of operations.
func isMessage(name []byte) bool {
	return rows.IsMessage(string(name)) && !bytes.EqualFold(name, []byte("event"))
}

// load makes a row the current one. It adds @file, @host, @pid and the nested fields that --field names.
func (r *reader) load(f *file, row *rows.Row) error {
	row.Open(r.Fields.readsInside)
	own := len(row.Cells)
	if r.columns.byName[fileField] != nil {
		row.Cells = append(row.Cells, rows.Cell{Name: []byte(fileField), Text: []byte(f.client)})
	}
	if m := &r.message; m.Host != nil {
		row.Cells = append(row.Cells, rows.Cell{Name: []byte(hostField), Text: m.Host}, rows.Cell{Name: []byte(pidField), Text: m.PID})
	}
	err := r.columns.load(row)
	row.Cells = row.Cells[:own]
	return err
}

// namesEvent reports whether the fields of the current row say what it is.
func (r *reader) namesEvent() bool {
	c := r.columns
	f, typ := c.get(fieldF).Text, r.glossary.lookup(c.get(fieldType).Text)
	return len(f) > 0 && r.glossary.lookup(f).found() || typ.ignore || len(f) == 0 && typ.found() || isOneOf(c.get(fieldProcess).Text, notClients)
}

// supplyWords sets the operation and the lock of a message. Its other fields count only if a flag names
// them, because a program may mean anything by "value" or "token".
func (r *reader) supplyWords(row *rows.Row) {
	c, key := r.columns, r.match.key
	for _, f := range []field{fieldToken, fieldUntil, fieldValue, fieldIndex} {
		c.supply(f, rows.Cell{})
	}
	if _, err := time.ParseDuration(string(c.get(fieldTTL).Text)); err != nil && r.TTLUnit == 0 {
		c.supply(fieldTTL, rows.Cell{})
	}
	if how := r.glossary.lookup(c.get(fieldType).Text).phase; how == noPhase || how == unknown {
		c.supply(fieldType, rows.Cell{})
	}
	c.supply(fieldF, rows.Cell{Text: r.match.text})
	switch lock := rows.Find(row.Cells, lockFields...); {
	case len(key) > 0 && (len(r.message.Lines) == 0 || !bytes.ContainsRune(key, '=') && string(key) != "{"): // not the fields after the message
		c.supply(fieldKey, rows.Cell{Text: key})
	case lock.Text != nil && !slices.Contains(r.Fields.ignored, fieldKey.String()):
		c.supply(fieldKey, lock)
	}
	c.unread = slices.DeleteFunc(c.unread, func(col *column) bool {
		return r.match.wellKnown || rows.IsMessage(col.name) || strings.HasPrefix(col.name, "instant.")
	})
}

// supplyPlace sets the time and the client of a message.
func (r *reader) supplyPlace(f *file, row *rows.Row) {
	c, m := r.columns, &r.message
	for _, t := range slices.Backward(m.Times) {
		c.supply(fieldTime, t)
	}
	client := c.get(fieldProcess)
	switch {
	case r.match.process != nil:
		client = rows.Cell{Text: r.match.process}
	case m.Host != nil && len(client.Text) > 0 && !bytes.Equal(m.Host, client.Text):
		client = rows.Cell{Text: slices.Concat(m.Host, []byte("/"), client.Text)}
	case m.Host != nil:
		client = rows.Cell{Name: []byte(hostField), Text: m.Host}
	case len(client.Text) > 0 && (!r.match.found() || !isNumber(string(client.Text))): // containers share their process ids
	default:
		if host := rows.Find(row.Cells, hostFields...); len(r.files) > 1 && (host.Text == nil || isOneOf(host.Name, []string{"host", "instance"})) { // these may name the server
			client = rows.Cell{Text: []byte(f.client)}
		} else if host.Text != nil {
			client = host
		}
		if container := rows.Find(row.Cells, "container_name", "container.name"); container.Text != nil {
			client.Text = bytes.TrimLeft(slices.Concat(client.Text, []byte("/"), container.Text), "/")
		}
	}
	c.supply(fieldProcess, client)
}

// leaveTimeless handles a line of text that matches a rule, but has no time.
func (r *reader) leaveTimeless(line []byte, found *match) error {
	why := fmt.Sprintf("not JSON, but about a lock, and without a time: %s; export the log with times, as with --timestamps, or leave out a line that is no event with --value 'ignore=PATTERN'", quote(line))
	if !found.wellKnown || found.op != lost {
		return errors.New(why)
	}
	r.amongMessages.add(r.lines, line, func() string { return why }) // programs print their last error again when they exit
	return nil
}

// serverRequest matches a line of Redis's MONITOR, and a statement in the log of PostgreSQL.
var serverRequest = regexp.MustCompile(`^\d+\.\d+ \[\d+ \S+\] "|LOG: +(?:statement|execute [^:]*): `)

var errRequests = errors.New("this server log has requests without their responses, so it does not show who got the lock: check the clients' logs")
