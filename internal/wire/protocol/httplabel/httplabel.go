// Package httplabel describes the requests and responses of any version of HTTP, without
// their headers, query strings and bodies.
package httplabel

import (
	"cmp"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

var (
	// Methods lists the methods that are known.
	Methods = scan.Words("GET HEAD POST PUT PATCH DELETE OPTIONS CONNECT LOCK UNLOCK")
	// readable matches a few short words in lower case, such as "v1", "lock-3" and "k8s.io".
	readable = regexp.MustCompile(`^[._]?(([A-Za-z][a-z]{0,14}\d{0,2}|\d{1,3}|k8s|v\d(alpha|beta)\d?)([-_.:]|$)){0,4}$`)
	// beforeSecret lists the segments after which even a readable one is hidden.
	beforeSecret = scan.Words("TOKEN TOKENS PASSWORD SECRET SECRETS APIKEY")
)

// Request describes a request by its method, path and query. It knows the paths of etcd's gateway.
func Request(method, target string) label.Label {
	l, does := pathLabel(target).After(Method(method)), fact.Writes|fact.Unknown
	switch path, _, _ := strings.Cut(target, "?"); {
	case strings.HasSuffix(path, "/lease/grant"):
		does |= fact.Upkeep | fact.GrantsLease
	case strings.Contains(path, "/lease/"):
		does |= fact.Upkeep
	case method == http.MethodGet, method == http.MethodHead, strings.HasSuffix(path, "/kv/range"):
		does = fact.Reads
	}
	l.Facts = fact.Request{Does: does, Method: Method(method)}
	return l
}

// pathLabel describes the path and query of a request. It shows only readable segments.
// The shape also has a hash of the names of the parameters, which tells ?acquire= from ?release=.
func pathLabel(target string) label.Label {
	path, query, _ := strings.Cut(target, "?")
	var name, shape, previous []byte
	for segment := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		shown, masked := segment, segment
		if !readable.MatchString(segment) || beforeSecret.Find(previous) != "" {
			shown, masked = label.Ellipsis, "?"
		}
		name, shape = append(name, "/"+shown...), label.AppendMasked(shape, []byte("/"+masked))
		previous = []byte(segment)
	}
	var parameters label.Hash
	for parameter := range strings.SplitSeq(query, "&") {
		if key, _, ok := strings.Cut(parameter, "="); ok && readable.MatchString(key) {
			parameters += label.Hash(0).Add([]byte(key))
		}
	}
	if parameters != 0 {
		shape = label.AppendHash(shape, parameters)
	}
	return label.Label{Kind: label.Work, Name: label.NameOf(name), Shape: label.ShapeOf(shape)}
}

// Method returns a known method as it is, and "request" for any other.
func Method(method string) string { return cmp.Or(Methods[method], "request") }

// AwaitsContinue reports whether a request with this header Expect sends its body only when
// the server agrees. Its head is then a message, and its body another.
func AwaitsContinue(expect string) bool { return strings.EqualFold(expect, "100-continue") }

// BodyOf returns the label of a body that follows its request as a message of its own.
func BodyOf(request label.Label) label.Label {
	return label.Label{Kind: request.Kind, Name: label.NameOf([]byte(request.Name + ", continued")), Shape: request.Shape, Facts: request.Facts}
}

// statusName uses the standard text, because the server's own may echo the request.
func statusName(code int) string {
	return strings.TrimSpace(strconv.Itoa(code) + " " + http.StatusText(code))
}

// Reply is a response in any version of HTTP. One of unknown length may never end,
// so each of its parts is a message.
type Reply struct {
	Status     int
	Sum        label.Hash // of the unreported part of the body
	Continued  bool       // a part was reported
	RetryAfter bool       // the response has that header
}

// Report reports the part of the response that ends here.
func (r *Reply) Report(in *stream.Input, to label.Label) {
	name := statusName(r.Status)
	if r.Continued {
		name += ", continued"
	}
	in.Answer(to, name, r.Sum.Mix(uint64(r.Status)))
	if r.Status >= http.StatusInternalServerError {
		in.Explain(fact.Error(strconv.Itoa(r.Status)))
	} else {
		in.Explain(fact.Reply{Says: fact.Done, Code: strconv.Itoa(r.Status)})
	}
	in.Messages[len(in.Messages)-1].RetryAfter = r.RetryAfter
	r.Sum, r.Continued = 0, true
}
