package logs

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/rows"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// rankOf returns how usual a name is for a field, from 0 for the most usual, or -1. A wrong lock or client
// changes the verdict, so the whole end of such a name must fit: "ctx.lock_name" does, but neither
// "resource.type" nor "api_key".
func rankOf(name string, f field) int {
	if f != fieldKey && f != fieldProcess {
		return resemblance(name, usualNames[f])
	}
	for _, part := range slices.Backward(strings.Split(name, ".")) {
		words := slices.DeleteFunc(notation.Words(part), func(w string) bool { return w == "name" || w == "id" })
		if slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(usualNames[f], w) }) {
			break
		}
		if len(words) > 0 {
			return resemblance(part, usualNames[f])
		}
	}
	return -1
}

// namesLock reports whether the column's name leaves no doubt. A "resource" may be the source of the
// line, and a "lock_id" may differ for each grant.
func (col *column) namesLock() bool {
	return rankOf(col.name, fieldKey) >= 0 && resemblance(col.name, []string{"resource", "id"}) < 0
}

func (col *column) mayNameClient() bool { return resemblance(col.name, usualNames[fieldProcess]) >= 0 }

// clientFields returns the joined fields of the current row that keep all hosts apart, or "". Hosts share
// the names of their threads and the numbers of their processes and workers.
func (c *columns) clientFields() string {
	var names []string
	distinct := c.manyFiles
	if c.manyFiles {
		names = append(names, fileField)
	}
	for _, col := range c.unread {
		if rankOf(col.name, fieldProcess) >= 0 && resemblance(col.name, []string{"thread"}) < 0 {
			names = append(names, col.name)
			distinct = distinct || !isNumber(string(col.cell.Text)) && resemblance(col.name, []string{"process", "worker"}) < 0
		}
	}
	if !distinct {
		return ""
	}
	return strings.Join(names, "+")
}

// notLocks are words in the names of fields that differ between events, but name no lock.
var notLocks = []string{"id", "insertid", "trace", "span", "request", "duration", "elapsed", "took", "ms", "attempt", "line", "type", "ptr", "time", "timestamp", "receivetimestamp"}

// offer says that the column may hold a field which an event lacks.
func (col *column) offer(f field) string {
	advice := "read it with " + fieldFlag(f, col.name)
	switch {
	case f == fieldValue:
		advice += " --model rwlock"
	case f != fieldKey, col.namesLock():
	case !col.varies, rankOf(col.name, f) < 0 && resemblance(col.name, notLocks) >= 0, col.mayNameClient(), rows.IsMessage(col.name):
		advice = "name the field of the lock with " + fieldFlag(f, "NAME")
	default:
		advice = "if it names the lock, " + advice
	}
	return fmt.Sprintf("there is no %q, and lockcheck does not know the field %s: %s, or leave it out with --ignore %s", f, quote(col.name), advice, shell.Quote(col.name))
}

// likeliest returns the column whose name is most usual for a field, or nil.
func likeliest(all []*column, f field) (best *column) {
	rank := len(usualNames[f])
	for _, col := range all {
		if i := rankOf(col.name, f); i >= 0 && i < rank {
			best, rank = col, i
		}
	}
	return best
}

// suggestion returns flags for the fields that the current row lacks, or "".
func (c *columns) suggestion() string {
	var flags []string
	left := slices.Clone(c.unread)
	for _, f := range []field{fieldTime, fieldProcess, fieldF, fieldType, fieldKey} {
		switch col := likeliest(left, f); {
		case len(c.get(f).Text) > 0:
		case f == fieldProcess:
			if names := c.clientFields(); names != "" && slices.ContainsFunc(left, (*column).mayNameClient) {
				flags = append(flags, fieldFlag(f, names))
			}
		case col == nil, f == fieldKey && !col.namesLock():
		default:
			flags = append(flags, fieldFlag(f, col.name))
			left = slices.DeleteFunc(left, func(x *column) bool { return x == col })
		}
	}
	return strings.Join(flags, " ")
}

func fieldFlag(f field, name string) string { return "--field " + shell.Quote(f.String()+"="+name) }

// lacks says that the current row lacks a field, and which flags may help.
func (c *columns) lacks(f field) string {
	text := fmt.Sprintf("there is no %q", f)
	if len(c.unread) > 0 {
		text += ", and lockcheck does not know " + listNames(c.unread)
	}
	if i := slices.IndexFunc(c.unread, func(col *column) bool {
		return bytes.HasPrefix(bytes.Join(bytes.Fields(col.cell.JSON), nil), []byte("[{"))
	}); i >= 0 {
		return text + ": if the events are in that list, take them out with jq -c " + shell.Quote("."+string(c.unread[i].cell.Name)+"[]")
	}
	flags := c.suggestion()
	if !strings.Contains(flags, f.String()+"=") {
		flags = strings.TrimSpace(fieldFlag(f, "NAME") + " " + flags)
	}
	return text + ": try " + flags
}

func listNames(all []*column) string {
	const most = 10
	var names []string
	for _, col := range all[:min(len(all), most)] {
		names = append(names, quote(col.name))
	}
	if len(all) > most {
		names = append(names, fmt.Sprintf("and %d more", len(all)-most))
	}
	return strings.Join(names, ", ")
}
