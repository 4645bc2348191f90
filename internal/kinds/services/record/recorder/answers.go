package recorder

import (
	"regexp"
	"strings"
	"sync"
)

// answeredWord matches a JSON string that could be a short id.
var answeredWord = regexp.MustCompile(`:\s*"([\w.-]{1,40})"`)

// answeredIDs remembers the words with a digit that the service has handed out. The data need not have such an id,
// because the service may have encoded it. The zero value is ready for concurrent use.
type answeredIDs struct {
	mu    sync.Mutex
	words map[string]bool
}

func (a *answeredIDs) add(body string) {
	const mostWords = 200_000
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.words == nil || len(a.words) > mostWords { // the next requests use the latest ids
		a.words = map[string]bool{}
	}
	for _, match := range answeredWord.FindAllStringSubmatch(body, -1) {
		if strings.ContainsAny(match[1], "0123456789") {
			a.words[strings.Clone(match[1])] = true
		}
	}
}

// in returns the segments of a target's path that an answer had.
func (a *answeredIDs) in(target string) (ids []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	path, _, _ := strings.Cut(target, "?")
	for segment := range strings.SplitSeq(path, "/") {
		if a.words[segment] {
			ids = append(ids, segment)
		}
	}
	return ids
}
