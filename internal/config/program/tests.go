package program

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/shard"
)

// Suite has the settings of a service whose requests come from its own tests, or from a person's clicks.
// [Config.Fields] explains them.
type Suite struct {
	Tests    string   `json:"tests,omitempty"`
	Browse   bool     `json:"browse,omitempty"`
	BasePort int      `json:"base_port,omitempty"`
	Only     []string `json:"only,omitempty"`
	Skip     []string `json:"skip,omitempty"`
	Shard    string   `json:"shard,omitempty"`

	AllowFailedTests bool `json:"allow_failed_tests,omitempty"`
}

// BaseURL and BasePort are the placeholders of the address at which lockcheck records requests.
const BaseURL, BasePort = "base.url", "base.port"

const testsField, browseField = "tests", "browse"

func (s *Suite) fields() []settings.Field {
	return []settings.Field{
		{Name: testsField, Doc: "shell command that runs your service's tests. The tests must send their requests to $BASE_URL. lockcheck records these requests, and then sends them again concurrently to find races", Value: &s.Tests, Command: true},
		{Name: "allow-failed-tests", Doc: "allow a pass even if the command of --tests fails", Value: &s.AllowFailedTests},
		{Name: browseField, Doc: "test a service by using it in your browser. lockcheck prints the address to open, and records your requests until you press Enter. It then sends them again concurrently to find races", Value: &s.Browse},
		{Name: "base-port", Doc: "port on which lockcheck records the requests of --tests or --browse (default: a free port)", Value: &s.BasePort},
		{Name: "only", Doc: "test only the routes that contain this text, such as 'POST /orders/*/pay'", Value: settings.List{To: &s.Only}},
		{Name: "skip", Doc: "leave out the routes that contain this text", Value: settings.List{To: &s.Skip}},
		{Name: "shard", Doc: "split the routes among CI jobs: 2/4 tests the second of four parts", Value: &s.Shard},
	}
}

// Records reports whether the requests are recorded.
func (s *Suite) Records() bool { return s.Tests != "" || s.Browse }

// Chooses reports whether --only and --skip let a route take part.
func (s *Suite) Chooses(route string) bool { return s.ChoosesByNames([]string{route}) }

// ChoosesByNames is like Chooses for a route with several names. --only and --skip may match any of the names.
func (s *Suite) ChoosesByNames(names []string) bool {
	matches := func(pattern string) bool { return MatchesRoute(pattern, names...) }
	return (len(s.Only) == 0 || slices.ContainsFunc(s.Only, matches)) && !slices.ContainsFunc(s.Skip, matches)
}

// routeGap matches the parts of a quoted pattern that stand for any text: a star, and a parameter such as {id} or :id.
var routeGap = regexp.MustCompile(`\\\*|\\\{\w*\\\}|\B:\w+`)

// MatchesRoute reports whether a name of a route contains an entry of --only or --skip. Case does not count.
func MatchesRoute(pattern string, names ...string) bool {
	quoted := regexp.QuoteMeta(strings.ToValidUTF8(strings.Join(strings.Fields(pattern), " "), "?"))
	return slices.ContainsFunc(names, regexp.MustCompile("(?i)"+routeGap.ReplaceAllString(quoted, ".*")).MatchString)
}

// Owns reports whether a route belongs to the shard. That depends only on its name, so no route falls between
// two jobs whose tests have sent different requests.
func (s *Suite) Owns(route string) bool {
	part, _ := shard.Parse(s.Shard) // checkSuite reports a mistake
	return part.Owns(route)
}

// checkSuite passes the mistakes in the settings of recorded requests to wrong.
func (c *Config) checkSuite(wrong func(field string, err error)) {
	if !c.Records() {
		for _, f := range c.Suite.fields() {
			if f.IsSet() {
				wrong(f.Name, errors.New("it is for recorded requests: add --tests or --browse"))
			}
		}
		return
	}
	if len(c.Requests) > 0 || c.Tests != "" && c.Browse {
		wrong(c.requestSource(), errors.New("choose one of --request, --tests and --browse"))
	}
	if len(c.Headers) > 0 {
		wrong("header", errors.New("recorded requests keep their own headers: leave this out"))
	}
	if c.BasePort < 0 || c.BasePort > math.MaxUint16 {
		wrong("base-port", errors.New("must be between 1 and 65535"))
	}
	if _, err := shard.Parse(c.Shard); err != nil {
		wrong("shard", err)
	}
	for field, patterns := range map[string][]string{"only": c.Only, "skip": c.Skip} {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return strings.TrimSpace(pattern) == "" }) {
			wrong(field, errors.New("an entry is empty: write a part of a route, such as /orders"))
		}
	}
}

// requestSource returns the field from which a service gets its requests.
func (c *Config) requestSource() string {
	switch {
	case c.Browse:
		return browseField
	case c.Tests != "":
		return testsField
	}
	return requestField
}
