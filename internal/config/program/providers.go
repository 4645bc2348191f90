package program

import (
	"errors"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// Placeholders of the stand-in as a mail server.
const SMTPURL, SMTPHost, SMTPPort = "smtp.url", "smtp.host", "smtp.port"

// standIns has all placeholders that lead to the stand-in.
var standIns = []string{API, SMTPURL, SMTPHost, SMTPPort}

// Names of fields.
const MockField, AllowField = "api-mock", "allow-host"

// MailValues returns the placeholders of a mail server at an address.
func MailValues(address string) Values {
	host, port, _ := net.SplitHostPort(address) // lockcheck's own servers have valid addresses
	return Values{SMTPURL: "smtp://" + address, SMTPHost: host, SMTPPort: port}
}

// Host is a host name or an IPv4 address. A name may begin with "*." for all its subdomains.
type Host struct {
	Name string
	Port int // 0 if there is none
}

var hostText = regexp.MustCompile(`^((?:\*\.)?[\w-]+(?:\.[\w-]+)*)\.?(?::(\d+))?$`)

// ParseHost reads "HOST[:PORT]". The error does not quote the text, which may be a URL with a password.
func ParseHost(text string) (Host, error) {
	m := hostText.FindStringSubmatch(text)
	if m == nil {
		return Host{}, errors.New("expected a host without a scheme and a path, such as api.example.com, *.example.com or example.com:8443")
	}
	port, err := strconv.ParseUint(m[2], 10, 16)
	if m[2] != "" && (err != nil || port == 0) {
		return Host{}, errors.New("the port must be between 1 and 65535")
	}
	return Host{m[1], int(port)}, nil
}

// Mock is a server of the team's that answers the calls of {api}.
type Mock struct {
	For string   // the host whose calls it gets, or "" for all
	URL *url.URL // in a compose file, its host is a service, and its scheme may be ""
}

var mockText = regexp.MustCompile(`^(?:([\w.*-]+)=)?(?:(https?):)?(?://)?([^/?#@=\s]+)(/[^?#\s]*)?$`)

// ParseMock reads "[HOST=][SCHEME://]MOCK[:PORT][/PATH]". The error does not quote the text.
func ParseMock(text string) (Mock, error) {
	if m := mockText.FindStringSubmatch(text); m != nil {
		if host, err := ParseHost(m[3]); err == nil && !strings.HasPrefix(host.Name, "*") {
			return Mock{m[1], &url.URL{Scheme: m[2], Host: m[3], Path: m[4]}}, nil
		}
	}
	return Mock{}, errors.New("expected a URL without a login and a query, such as http://localhost:12111, or a service of the compose file, such as stripe-mock:12111")
}

// checkProviders passes the mistakes in the mocks to wrong. Package compose checks their names.
func (c *Config) checkProviders(wrong func(field string, err error)) {
	for _, text := range c.Mocks {
		switch mock, err := ParseMock(text); {
		case err != nil || c.Contained():
			wrong(MockField, err)
		case mock.For != "" || mock.URL.Scheme == "" || len(c.Mocks) > 1:
			wrong(MockField, errors.New("without a compose file, {api} has one mock: give its URL, such as http://localhost:12111"))
		case !c.Uses(API):
			wrong(MockField, errNoAPI)
		}
	}
}

var errNoAPI = errors.New("the program does not get {api}: pass it, for example with --env API_URL={api}")
