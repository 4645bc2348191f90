package logs

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/logs/rows"
)

// match is the meaning of a message, with the parts that its rule matched.
type match struct {
	meaning
	key, process []byte // from {key} and {process}
	header, text []byte // text matched the rule, and header is the logger's prefix before it
	// wellKnown means that a built-in phrase matches, even if a rule of the user came first.
	wellKnown bool
	plain     bool // it needs no rule, as with "Lock acquired"
}

// explain returns the meaning of a message: by the user's rules, a built-in phrase, or its plain words.
func (r *reader) explain(m *rows.Message, isText bool) match {
	texts := slices.Concat(m.Lines, m.Sentences)
	for i := range texts {
		texts[i] = toUTF8(texts[i])
	}
	slices.Reverse(texts)
	own, phrase := r.Words.match(texts), r.phrases().match(texts)
	if !own.found() && !phrase.found() && m.Syslog != nil {
		if own = r.Words.match([][]byte{m.Syslog}); own.found() && mentionsLock(m.Host) {
			m.Host = nil // as in "acquired lock: job"
		}
	}
	switch {
	case own.found():
		if own.key == nil {
			own.key = phrase.key
		}
	case phrase.found():
		own = phrase
	case isText && len(m.Sentences) > 0:
		own = plainWords(texts[0])
	}
	own.wellKnown = phrase.op != noOperation
	return own
}

// plainWords understands a message such as "Lock acquired." After a logger's name, "released" alone
// may be about anything.
func plainWords(sentence []byte) match {
	const longest = len("The lock ... acquired")
	for i, text := range rows.Endings(sentence) {
		if len(text) > longest || i > 0 && !bytes.Contains(bytes.ToLower(text), []byte("lock")) {
			continue
		}
		if m := known(string(text)); m.op != noOperation && m.phase > invoked {
			return match{meaning: m, plain: true, header: sentence[:len(sentence)-len(text)], text: text}
		}
	}
	return match{}
}

// match applies the first rule that matches one of some texts, with or without a logger's header.
func (w Words) match(texts [][]byte) match {
	lower := bytes.ToLower(bytes.Join(texts, []byte("\n")))
	for _, r := range w {
		if !r.mayMatch(lower) {
			continue
		}
		for _, whole := range texts {
			for _, text := range slices.Backward(rows.Endings(whole)) {
				header := whole[:len(whole)-len(text)]
				if n := len(text); n > 1 && text[0] == '"' && text[n-1] == '"' && !r.pattern.Match(text) { // klog quotes its message
					text = text[1 : n-1]
				}
				if r.pattern.Match(text) {
					return match{meaning: r.meaning, key: captured(r.pattern, text, fieldKey), process: captured(r.pattern, text, fieldProcess), header: header, text: text}
				}
			}
		}
	}
	return match{}
}

func (r *rule) mayMatch(lower []byte) bool {
	return r.pattern != nil && r.found() && !slices.ContainsFunc(r.words, func(word []byte) bool { return !bytes.Contains(lower, word) })
}

// matchInside reports whether the pattern of an event occurs in a sentence. The words around it may
// change its meaning, so the line is neither an event nor harmless.
func (w Words) matchInside(sentence []byte) bool {
	lower := bytes.ToLower(sentence)
	return slices.ContainsFunc(w, func(r rule) bool { return !r.ignore && r.mayMatch(lower) && r.inside.Match(sentence) })
}

// captured returns the name that a pattern marks in a text, without the punctuation of the sentence, or nil.
func captured(pattern *regexp.Regexp, text []byte, f field) []byte {
	if pattern == nil || pattern.SubexpIndex(f.String()) < 0 {
		return nil
	}
	for i, name := range pattern.FindSubmatch(text) {
		if name != nil && pattern.SubexpNames()[i] == f.String() {
			return bytes.Trim(bytes.TrimRight(name, ".:!"), "[]()<>`")
		}
	}
	return nil
}
