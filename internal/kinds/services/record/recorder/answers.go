package recorder

import (
	"net/http"
	"path"
	"regexp"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
)

// answeredWord matches a JSON string that could be a short id.
var answeredWord = regexp.MustCompile(`:\s*"([\w.-]{1,40})"`)

// answeredIDs remembers the words with a digit that the service has handed out. The data need not have such an id,
// because the service may have encoded it. The zero value is ready for concurrent use.
type answeredIDs struct {
	mu    sync.Mutex
	words map[string]bool
}

func (a *answeredIDs) add(answer httpproxy.Answer) {
	const (
		mostWords = 200_000
		beginning = 16 << 10
	)
	body := request.Decompress(answer.Header, answer.Body)
	var values []string
	for _, match := range answeredWord.FindAllStringSubmatch(body[:min(len(body), beginning)], -1) {
		values = append(values, match[1])
	}
	if answer.Status == http.StatusCreated { // a redirect may lead to a fixed word, such as step2
		values = append(values, path.Base(answer.Header.Get("Location")))
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.words == nil || len(a.words) > mostWords { // the next requests use the latest ids
		a.words = map[string]bool{}
	}
	for _, text := range values {
		if strings.ContainsAny(text, "0123456789") {
			a.words[strings.Clone(text)] = true
		}
	}
}

// in returns the segments of a target's path that an answer had.
func (a *answeredIDs) in(target string) (ids []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	target, _, _ = strings.Cut(target, "?")
	for segment := range strings.SplitSeq(target, "/") {
		if a.words[segment] {
			ids = append(ids, segment)
		}
	}
	return ids
}

// keptAnswers has the parts of answers from which a client may take values for its next request.
// The zero value is ready for concurrent use.
type keptAnswers struct {
	mu      sync.Mutex
	answers map[int]request.Answered // by the index of the exchange
	bytes   int
}

func (k *keptAnswers) add(index int, method string, answer httpproxy.Answer) {
	const (
		beginning = 16 << 10
		mostBytes = 16 << 20
	)
	k.mu.Lock()
	defer k.mu.Unlock()
	var body string
	if method != http.MethodGet && k.bytes < mostBytes {
		whole := request.Decompress(answer.Header, answer.Body)
		body = strings.Clone(whole[:min(len(whole), beginning)])
	}
	if k.answers == nil {
		k.answers = map[int]request.Answered{}
	}
	k.answers[index] = request.AnsweredBy(answer.Header, body)
	k.bytes += len(body)
}

func (k *keptAnswers) at(index int) request.Answered {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.answers[index]
}
