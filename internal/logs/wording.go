package logs

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// wordings finds grants whose messages differ, although nothing that was read tells their locks apart.
type wordings struct {
	first, gist string // of the first such grant
	other       string // the first message that differs
	otherAt     place
	keyed       bool // a field with an unusual name gives these grants a key
}

var (
	digits  = regexp.MustCompile(`\d+`)
	figures = regexp.MustCompile(`\s\d\S*`) // such as a duration, but not the end of "order-7"
)

// compareWording records the message of a grant.
func (r *reader) compareWording(what meaning, key []byte) {
	c, w := r.columns, &r.wordings
	if w.otherAt != 0 || what.wildcard == nil && !r.match.found() || r.match.wellKnown || slices.Contains(r.Fields.ignored, fieldKey.String()) {
		return
	}
	text := string(c.get(fieldF).Text)
	gist := digits.ReplaceAllString(string(r.match.header), "") + text
	if r.match.process != nil {
		gist = strings.ReplaceAll(gist, string(r.match.process), "")
	}
	if len(key) > 0 {
		name := c.get(fieldKey).Name
		if name == nil || len(r.keys.all) > 2 || rankOf(normalName(string(name)), fieldKey) >= 0 || strings.Contains(text, string(key)) {
			return
		}
		gist, w.keyed = figures.ReplaceAllString(gist, ""), true
	}
	if text = string(r.match.header) + text; w.first == "" {
		w.first, w.gist = text, gist
	} else if w.gist != gist {
		w.other, w.otherAt = text, r.lines
	}
}

func (r *reader) settleWording() {
	if w := &r.wordings; w.otherAt != 0 && (!w.keyed || len(r.keys.all) == 2) {
		r.reading.Unread = append(r.reading.Unread, fmt.Sprintf("%s: %s and %s may name different locks: mark the name, as in --value 'acquired=got lock {key}', or add --ignore key if there is one lock",
			r.where(w.otherAt), quote(w.first), quote(w.other)))
	}
}
