package checker

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/history"
)

// refused reports whether an operation failed because the service refused it. A request that was
// never sent says nothing about the lock. The words of the error count only if the client does not say which it was.
func (cs *claims) refused(op *history.Op) bool {
	if op.Outcome != history.Failed {
		return false
	}
	if op.Delivery != history.MaybeSent {
		return op.Delivery == history.Sent
	}
	return !cs.unsent[op.Error]
}

// noConnection has the phrases with which errors say that no connection could be made.
var noConnection = []string{
	"no connection", "no connections", "no-connection", "not connected", "connection refused", "econnrefused",
	"connect: ", "dial tcp", "no route to host",
}

// neverSent reports whether an error says in whole words that no connection could be made.
func neverSent(text string) bool {
	text = strings.ToLower(text)
	return slices.ContainsFunc(noConnection, func(phrase string) bool { return hasWords(text, phrase) })
}

// hasWords reports whether a text in lower case contains a phrase, and not only as a part of longer words.
func hasWords(text, phrase string) bool {
	isLetter := func(s string, i int) bool { return i >= 0 && i < len(s) && 'a' <= s[i] && s[i] <= 'z' }
	for from := 0; ; from++ {
		n := strings.Index(text[from:], phrase)
		if n < 0 {
			return false
		}
		from += n
		end := from + len(phrase)
		continued := isLetter(text, end-1) && isLetter(text, end)
		if !isLetter(text, from-1) && !continued {
			return true
		}
	}
}
