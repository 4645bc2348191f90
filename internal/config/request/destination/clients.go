package destination

import (
	"regexp"
	"slices"
	"strings"
)

// client describes the command line of a program that sends requests.
type client struct {
	// valued matches the options whose value is the next argument, and may look like an address.
	valued *regexp.Regexp
	// several says that each further address gets a request too. Otherwise such arguments are data.
	several bool
}

var (
	httpie  = client{valued: regexp.MustCompile(`^(?:-[ao]|--(?:auth|raw|output|session.*|proxy|cert.*|verify|bearer))$`)}
	clients = map[string]client{
		"curl": {several: true, valued: regexp.MustCompile(`^(?:-[sSfLkviIgGNq]*[AbcdDeEFHKoTuUwx]|` +
			`--(?:data.*|form.*|json|header|referer|(?:proxy-)?user.*|cookie.*|output.*|upload-file|write-out|url-query|variable|expand-.*|` +
			`(?:no)?proxy|resolve|interface|request-target|oauth2-bearer|config|dump-header|(?:ca)?cert|key))$`)},
		"wget":    {several: true, valued: regexp.MustCompile(`^(?:-[qS]*[OoaeUPiB]|--(?:(?:post|body)-\w+|header|referer|user.*|password|output-\w+|\w+-cookies))$`)},
		"grpcurl": {valued: regexp.MustCompile(`^--?(?:[dH]|\w+-header|authority|servername|proto.*|import-path|(?:ca)?cert|key)$`)},
		"http":    httpie, "https": httpie, "xh": httpie, "xhs": httpie,
	}

	// rerouting matches the options after which the host in a URL is only a name.
	rerouting = regexp.MustCompile(`^(?:--connect-to|--(?:abstract-)?unix-socket|--?unix)(?:=|$)`)
	// address matches a URL, which needs no scheme if it has a port or a path. One of its groups is the host.
	address = regexp.MustCompile(`^(?i:https?|wss?)://(?:[^/?#]*@)?([^/?#]+)|^((?:[\w.-]*|\[[\w:]+\]):\d+|localhost|\d+(?:\.\d+){3})(?:[/?]|$)|^([\w-]+(?:\.[\w-]+)+)/`)
)

// fixedHost returns the first host without a placeholder to which a program would send a request, or "".
func fixedHost(program string, args []string) string {
	c, known := clients[program]
	if !known || slices.ContainsFunc(args, rerouting.MatchString) {
		return ""
	}
	for i, arg := range args {
		if i > 0 && c.valued.MatchString(args[i-1]) {
			continue
		}
		if m := address.FindStringSubmatch(strings.TrimPrefix(arg, "--url=")); m != nil && !varies(m[1]) {
			return m[1] + m[2] + m[3]
		}
		if !c.several && varies(arg) && !strings.HasPrefix(arg, "-") { // the address of a copy
			break
		}
	}
	return ""
}
