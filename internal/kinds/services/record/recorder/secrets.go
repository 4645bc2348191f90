package recorder

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
)

func (r *Recorder) searchRequest(sent request.Recorded) {
	r.findCredentials(sent.Texts()...)
}

func (r *Recorder) searchHeader(a httpproxy.Answer) {
	r.findCredentials(request.HeaderLines(a.Header)...)
}

func (r *Recorder) searchAnswer(a httpproxy.Answer) {
	r.searchHeader(a)
	if !strings.Contains(a.Header.Get("Content-Type"), "text/") {
		r.findCredentials(a.Body)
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
		if found := request.Credentials(text); found != nil {
			r.Service.HideCredentials(found)
		}
	}
}
