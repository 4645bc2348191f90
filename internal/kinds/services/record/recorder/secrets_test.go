package recorder

import (
	"compress/gzip"
	"compress/zlib"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/record/httpproxy"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

type keeper struct {
	Service
	secrets secret.Set
}

func (k *keeper) HideCredentials(found []string) {
	k.secrets = secret.Union(k.secrets, secret.Find(found, nil))
}

// expectOnlySecret checks that search hides Made-up-0123, and no harmless value.
func expectOnlySecret(t *testing.T, name string, search func(*Recorder)) {
	t.Helper()
	k := &keeper{}
	search(&Recorder{Service: k})
	if got := k.secrets.Hide("ada order-1234 Made-up-0123"); got != "ada order-1234 xxxxx" {
		t.Errorf("%q: the log is %q", name, got)
	}
}

func compress(encoding, text string) string {
	var b strings.Builder
	var w io.WriteCloser
	switch encoding {
	case "gzip":
		w = gzip.NewWriter(&b)
	case "deflate":
		w = zlib.NewWriter(&b)
	default:
		return text
	}
	_, _ = io.WriteString(w, text)
	w.Close()
	return b.String()
}

func TestNamedSecretsAreFoundAfterAnUpload(t *testing.T) {
	for _, form := range []string{
		`{"file": "FILE", "user": "ada", "refresh_token": "Made-up-0123"}`,
		`file=FILE&user=ada&user%5Bpin%5D=Made%2Dup-0123`,
		`<a><file>FILE</file><user>ada</user><security:Password Type="text">Made&#45;up-0123</security:Password></a>`,
		"FILE\r\n--b\r\nContent-Disposition: form-data; name=\"pin\"\r\nContent-Type: text/plain\r\n\r\nMade-up-0123\r\n--b--",
		"FILE\r\n--b\r\nContent-Disposition: form-data; name=password\r\n\r\nMade-up-0123\r\n--b--",
	} {
		plain := strings.Replace(form, "FILE", strings.Repeat("x+", 40_000), 1)
		expectOnlySecret(t, form, func(r *Recorder) { r.searchAnswer(httpproxy.Answer{RequestEnd: plain}) })
		for _, encoding := range []string{"identity", "gzip", "deflate"} {
			header := http.Header{"Content-Encoding": {encoding}, "Content-Type": {"text/xml"}}
			body := compress(encoding, plain)
			name := encoding + " " + form
			expectOnlySecret(t, name, func(r *Recorder) { r.searchRequest(request.Recorded{Header: header, Body: body}) })
			expectOnlySecret(t, name, func(r *Recorder) { r.searchAnswer(httpproxy.Answer{Header: header, Body: body}) })
		}
	}
}

func TestPasswordsAreFoundAmongArguments(t *testing.T) {
	const arguments = `["ada", 7, "order-1234", "Made-up-0123"]`
	for _, body := range []string{arguments, `{"params": ` + arguments + `}`, `[{"params": {}}, {"params": ` + arguments + `}]`} {
		expectOnlySecret(t, body, func(r *Recorder) { r.searchRequest(request.Recorded{Body: body}) })
	}
}

func BenchmarkSearchOfAnUpload(b *testing.B) {
	const row = `{"id": 12345, "name": "Ada Lovelace"}, `
	sent := request.Recorded{Body: "[" + strings.Repeat(row, httpproxy.LongestBody/len(row)) + "{}]"}
	for b.Loop() {
		(&Recorder{Service: &keeper{}}).searchRequest(sent)
	}
}
