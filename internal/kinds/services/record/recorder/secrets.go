package recorder

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

func (r *Recorder) searchRequest(sent request.Recorded) {
	r.findCredentials(sent.Texts()...)
}

func (r *Recorder) searchHeader(a httpproxy.Answer) {
	r.findCredentials(request.HeaderLines(a.Header)...)
}

func (r *Recorder) searchAnswer(a httpproxy.Answer) {
	r.searchHeader(a)
	r.findCredentials(secret.Passages(a.RequestEnd)...)
	body := request.Decompress(a.Header, a.Body)
	contentType := a.Header.Get("Content-Type")
	isData := dataType.MatchString(contentType) || strings.HasPrefix(body, `{"`) || strings.HasPrefix(body, `[{`)
	const beginning = 16 << 10
	if isData || !strings.Contains(contentType, "text/") {
		r.findCredentials(body[:min(len(body), beginning)])
	}
	if isData && len(body) > beginning {
		r.findTokens(body)
	}
}

// dataType matches the content types of data. In pages and scripts, the name of a secret mostly stands before a label.
var dataType = regexp.MustCompile(`json|/xml|soap|urlencoded|event-stream`)

// findTokens hides only the credentials that are words with digits. A long answer may be a schema or a list of
// translations, whose words must stay readable in reports.
func (r *Recorder) findTokens(body string) {
	found := request.Credentials(secret.Passages(body)...)
	r.hide(slices.DeleteFunc(found, func(credential string) bool {
		return strings.Contains(credential, " ") || !strings.ContainsAny(credential, "0123456789")
	}))
}

// hide passes credentials on in batches, because secret.Find compares each with all the others.
func (r *Recorder) hide(credentials []string) {
	for batch := range slices.Chunk(credentials, 500) {
		r.Service.HideCredentials(batch)
	}
}

func (r *Recorder) findCredentials(texts ...string) {
	const longestCached = 4 << 10
	for _, text := range texts {
		if len(text) <= longestCached {
			if _, seen := r.searched.LoadOrStore(text, true); seen {
				continue
			}
		}
		r.hide(request.Credentials(text))
	}
}
