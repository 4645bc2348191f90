package protocol

import (
	"cmp"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

var (
	httpMethods = words("GET HEAD POST PUT PATCH DELETE OPTIONS CONNECT LOCK UNLOCK")
	// readable matches a few short words in lower case, such as "v1", "lock-3" and "k8s.io".
	readable = regexp.MustCompile(`^[._]?(([A-Za-z][a-z]{0,14}\d{0,2}|\d{1,3}|k8s|v\d(alpha|beta)\d?)([-_.:]|$)){0,4}$`)
	// beforeSecret lists the segments after which even a readable one is hidden.
	beforeSecret = words("TOKEN TOKENS PASSWORD SECRET SECRETS APIKEY")
)

// pathLabel describes the path and query of a request. It shows only readable segments.
// The shape also has a hash of the names of the parameters, which tells ?acquire= from ?release=.
func pathLabel(target string) label {
	path, query, _ := strings.Cut(target, "?")
	var name, shape, previous []byte
	for segment := range strings.SplitSeq(strings.TrimPrefix(path, "/"), "/") {
		shown, masked := segment, segment
		if !readable.MatchString(segment) || beforeSecret.find(previous) != "" {
			shown, masked = ellipsis, "?"
		}
		name, shape = append(name, "/"+shown...), appendMasked(shape, []byte("/"+masked))
		previous = []byte(segment)
	}
	var parameters hash
	for parameter := range strings.SplitSeq(query, "&") {
		if key, _, ok := strings.Cut(parameter, "="); ok && readable.MatchString(key) {
			parameters += hash(0).add([]byte(key))
		}
	}
	if parameters != 0 {
		shape = appendHash(shape, parameters)
	}
	return label{Work, nameOf(name), shapeOf(shape)}
}

func methodName(method string) string { return cmp.Or(httpMethods[method], "request") }

// awaitsContinue reports whether a request with this header Expect sends its body only when
// the server agrees. Its head is then a message, and its body another.
func awaitsContinue(expect string) bool { return strings.EqualFold(expect, "100-continue") }

// bodyOf returns the label of a body that follows its request as a message of its own.
func bodyOf(request label) label {
	return label{request.kind, nameOf([]byte(request.name + ", continued")), request.shape}
}

// statusName uses the standard text, because the server's own may echo the request.
func statusName(code int) string {
	return strings.TrimSpace(strconv.Itoa(code) + " " + http.StatusText(code))
}

// httpReply is a response in any version of HTTP. One of unknown length may never end,
// so each of its parts is a message.
type httpReply struct {
	status    int
	sum       hash // of the unreported part of the body
	continued bool // a part was reported
}

func (r *httpReply) report(in *input, to label) {
	name := statusName(r.status)
	if r.continued {
		name += ", continued"
	}
	in.answer(to, name, r.sum.mix(uint64(r.status)))
	r.sum, r.continued = 0, true
}
