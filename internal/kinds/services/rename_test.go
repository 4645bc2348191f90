package services

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// telling has names that suggest a lock, a token, a queue or bookkeeping.
var telling = strings.Fields(`token leases lock mutex fence epoch version attempts retries owner busy expires_at jobs queue outbox
	job_attempts heartbeat cursor audit_log history status done last_seen created_at duration user_id`)

// renaming replaces each word in the names of tables, columns and keys with a random word. Different words stay different.
type renaming struct {
	random *rand.Rand
	words  map[string]string
}

func newRenaming(seed uint64, subject string) *renaming {
	r := &renaming{rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(subject))))), map[string]string{}}
	// lockcheck's own names stay, and so do the signs of presets.
	for _, word := range []string{contents.KeyColumn, contents.ValueColumn, contents.Schema, "member", "score", "pgboss", "graphile_worker"} {
		r.words[word] = word
	}
	return r
}

var nameWord = regexp.MustCompile(`\b[A-Za-z_]+\b`)

func (r *renaming) name(text string) string {
	return nameWord.ReplaceAllStringFunc(text, func(word string) string {
		for next := ""; r.words[word] == ""; next = "my_" + next {
			candidate, taken := next+telling[r.random.IntN(len(telling))], false
			for _, other := range r.words {
				taken = taken || other == candidate
			}
			if !taken {
				r.words[word] = candidate
			}
		}
		return r.words[word]
	})
}

// edit renames the changes and the calls in a line of a recording.
func (r *renaming) edit(line json.RawMessage) json.RawMessage {
	var tree any
	d := json.NewDecoder(bytes.NewReader(line))
	if d.UseNumber(); d.Decode(&tree) != nil {
		return nil
	}
	r.walk(tree)
	return record.Encode(tree)
}

func (r *renaming) walk(node any) {
	list, _ := node.([]any)
	for _, item := range list {
		r.walk(item)
	}
	object, _ := node.(map[string]any)
	if object["Server"] == servicelog.API || object["server"] == servicelog.API || object["Table"] == contents.Schema {
		return
	}
	for _, field := range sortedKeys(object) {
		switch value := object[field].(type) {
		case string:
			if field == "Table" || field == "counter" {
				object[field] = r.name(value)
			}
		case []any:
			if !slices.Contains([]string{"Key", "objects", "written", "below", "tested", "matched", "moved"}, field) {
				r.walk(value)
				continue
			}
			for i, name := range value {
				value[i] = r.name(name.(string))
			}
		case map[string]any:
			if field != "Old" && field != "New" {
				r.walk(value)
				continue
			}
			row := map[string]any{}
			for _, column := range sortedKeys(value) {
				if row[r.name(column)] = value[column]; column == contents.KeyColumn && slices.Contains(object["Key"].([]any), "member") {
					row[column] = r.name(value[column].(string))
				}
			}
			object[field] = row
		}
	}
}

func sortedKeys(object map[string]any) (keys []string) {
	for key := range object {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

func TestNamesDecideNoVerdict(t *testing.T) {
	eachSubject(t, func(instance) bool { return true }, func(t *testing.T, x instance) {
		for seed := range uint64(2) {
			r, spec := newRenaming(seed, x.String()), x.spec(t, false)
			for i, name := range spec.Program.Ignore {
				if !strings.HasPrefix(name, "/") && !strings.HasSuffix(name, ".db") {
					spec.Program.Ignore[i] = r.name(name)
				}
			}
			if result, text := x.rerunAs(t, spec, r.edit); result.Status() != x.status {
				t.Errorf("with seed %d, the result is %s instead of %s:\n%s", seed, result.Status(), x.status, text)
			}
		}
	})
}
