package program

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/request/destination"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Service has the settings of a program that takes requests. [Config.Fields] explains them.
type Service struct {
	Requests []string      `json:"requests,omitempty"`
	Headers  []string      `json:"headers,omitempty"`
	Prepare  string        `json:"prepare,omitempty"`
	Reset    string        `json:"reset,omitempty"`
	Refused  string        `json:"refused,omitempty"`
	Ignore   []string      `json:"ignore,omitempty"`
	Answers  []string      `json:"api_answers,omitempty"`
	Mocks    []string      `json:"api_mocks,omitempty"`
	Linger   time.Duration `json:"linger_ns,omitempty"`

	StrictSessions bool `json:"strict_sessions,omitempty"`
}

// Lingering returns how long lockcheck looks for work that follows the first answer to a request. The default
// is a little longer than the most usual period of timers.
func (s *Service) Lingering() time.Duration { return cmp.Or(s.Linger, 5250*time.Millisecond) }

const (
	requestField = "request"
	prepareField = "prepare"
)

func (s *Service) fields() []settings.Field {
	return []settings.Field{
		{Name: requestField, Doc: "test a service with this request: 'METHOD PATH [BODY]', a .http file, or a shell command", Value: settings.List{To: &s.Requests}},
		{Name: "header", Doc: "header to add to all HTTP requests, as 'NAME: VALUE'", Value: settings.List{To: &s.Headers}},
		{Name: prepareField, Doc: "request or shell command, such as a login, that runs once after the service has started. Later requests can use values from its result, such as {{token}}", Value: &s.Prepare},
		{Name: "refused", Doc: "regular expression that matches your service's refusals, such as 'sold out'. Use this flag if a refusal has a misleading status, such as 200 or 500. For a job, the expression should match the last lines that the job prints when it does not get the lock", Value: &s.Refused},
		{Name: "ignore", Doc: "data in which differences do not count. Give TABLE or TABLE.COLUMN for stored data, or answer.FIELD for a field of a response. '*' matches any text", Value: settings.List{To: &s.Ignore, Split: words}},
		{Name: "strict-sessions", Doc: "report a finding if a login that a fault interrupted leaves an unused session in the database. By default, lockcheck tolerates such a session if it belongs to Django, express-session, Flask-Session, Laravel, Rails or Spring Session", Value: &s.StrictSessions},
		{Name: "api-answer", Doc: "response that the stub API gives, as '[METHOD] [PATH] STATUS [BODY]'", Value: settings.List{To: &s.Answers}},
		{Name: MockField, Doc: "your own mock server, to which the stub API forwards the calls. Give its URL. If the mock is a service of your compose file, give SERVICE[:PORT] instead. With HOST=SERVICE[:PORT], the mock gets only the calls to HOST", Value: settings.List{To: &s.Mocks}},
		{Name: "linger", Doc: "how long to watch for background work after a service has responded (default 5.25s)", Value: &s.Linger},
		{Name: "reset", Doc: "shell command that restores the starting data between test cases. You need it for a database that lockcheck cannot restore by itself, such as MongoDB", Value: &s.Reset, Command: true},
	}
}

// texts returns the settings that may contain secrets and are no shell commands, or need not be.
func (s *Service) texts() []string {
	all := slices.Concat(s.Requests, s.Headers, s.Answers, []string{s.Prepare})
	for i, text := range all {
		all[i] = request.Unambiguous(text)
	}
	return all
}

func (s Service) masked(known secret.Set) Service {
	hide := func(text string) string {
		if plain := shell.Portable(text); known.HideScript(plain) != plain { // $'…' may spell a secret with escapes
			text = plain
		}
		return known.HideScript(text)
	}
	for _, list := range []*[]string{&s.Requests, &s.Headers, &s.Answers} {
		*list = slices.Clone(*list)
		for i, text := range *list {
			(*list)[i] = hide(text)
		}
	}
	s.Prepare = hide(s.Prepare)
	return s
}

// ParseRequests returns the requests that some texts stand for, each with the common headers before its own.
func (c *Config) ParseRequests(texts ...string) (all []request.Request, err error) {
	var common []request.Header
	for _, line := range c.Headers {
		if h, err := request.ParseHeader(line); err == nil { // Check reports the error
			common = append(common, h)
		}
	}
	for _, text := range texts {
		some, err := request.Parse(text, c.Dir)
		if err != nil {
			return nil, err
		}
		for _, r := range some {
			all = append(all, r.With(common))
		}
	}
	return all, nil
}

// RequestSecrets returns the secrets in the requests and in the preparation, as arguments for secret.Find.
// A variable of any name has a secret if a request puts it in the place of one.
func (c *Config) RequestSecrets(client *request.Client, environment []string) []string {
	all, _ := c.ParseRequests(c.Requests...)     // Check reports the error
	preparation, _ := c.ParseRequests(c.Prepare) // there may be none
	return client.Secrets(append(all, preparation...), request.ValuesOf(environment, nil))
}

func usesPort(texts ...string) bool {
	return slices.Contains(settings.Placeholders(texts...), FreePort(1))
}

// AsService returns the description with a shell command as its request, and without evidence of work.
// ok is false unless the command reaches a copy of a daemon.
func (c *Config) AsService(command string) (_ *Config, ok bool) {
	s := *c
	s.Requests, s.Load, s.Probe, s.Work, s.Idle = []string{command}, "", "", "", ""
	return &s, !c.IsService() && !c.Once && usesPort(command)
}

var errNotByData = errors.New("it is for a program that is judged by its data: add --request for a service, or name a server and leave out {payload}, --probe and --work")

// checkService passes the mistakes in the settings of a service to wrong.
func (c *Config) checkService(wrong func(field string, err error)) {
	for _, text := range c.Answers {
		_, err := request.ParseAnswer(text)
		if err == nil && !c.Uses(API) {
			err = errNoAPI
		}
		wrong("api-answer", err)
	}
	c.checkProviders(wrong)
	if !c.IsService() {
		for _, f := range c.Service.fields() {
			switch {
			case !f.IsSet():
			case f.Name == "header" || f.Name == "linger" || f.Name == prepareField || f.Name == "refused" && c.Kind != servicelog.Job:
				wrong(f.Name, errors.New("it is for a service: add a request with --request"))
			case !c.ByData():
				wrong(f.Name, errNotByData)
			}
		}
		return
	}
	for _, f := range c.Fields() {
		if slices.Contains([]string{"once", "load", "probe", "work", "idle"}, f.Name) && f.IsSet() {
			wrong(f.Name, errors.New("a service is judged by its requests and its data: leave this out, or --request"))
		}
	}
	if c.Uses(Payload) {
		wrong(CommandField, errors.New("a service is judged by its requests and its data: leave out {payload}, or --request"))
	}
	if !c.Contained() && !usesPort(slices.Concat(c.Command, c.Env)...) {
		wrong(c.requestSource(), errors.New("each replica must listen on its own port: pass {port1} to the program, for example with --env PORT={port1}"))
	}
	for _, text := range c.Requests {
		wrong(requestField, c.checkRequest(text, false))
	}
	if c.Prepare != "" {
		wrong(prepareField, c.checkRequest(c.Prepare, true))
	}
	for _, line := range c.Headers {
		_, err := request.ParseHeader(line)
		wrong("header", err)
	}
}

func (c *Config) checkRequest(text string, prepares bool) error {
	all, err := c.ParseRequests(text)
	if err != nil || all[0].Script == "" {
		return err
	}
	own := Values{"url": shell.Unknown, dataPrefix + "url": shell.Unknown}.Variables()
	search := destination.Search{Dir: c.Dir, Env: slices.Concat(os.Environ(), own, c.Env), MayFetch: prepares}
	if host := search.Fixed(all[0].Script); host != "" && prepares {
		return fmt.Errorf(`%w. To fetch a value from there, write echo "NAME=$(curl …)"`, FixedAddress(host))
	} else if host != "" {
		return FixedAddress(host)
	}
	return c.checkPlaceholders(requestField, all[0].Script)
}

// FixedAddress returns the error for a command that sends a request to a host outside the test.
func FixedAddress(host string) error {
	return fmt.Errorf("the command has the fixed address %s, which is no replica: write http://127.0.0.1:{port1} in its place", host)
}

var (
	otherPort = regexp.MustCompile(`\{port[2-9]\}`)
	ownFile   = regexp.MustCompile(`\{(?:dir|copy)\}|LOCKCHECK_(?:DIR|COPY)|docker[ -]compose`)
)

// ReachesUnseen reports whether a command can reach a copy without any trace: the way to the copy has no
// proxy, and only the invariant reads the data.
func (c *Config) ReachesUnseen(script string) bool {
	return c.Invariant != "" && (ownFile.MatchString(script) || otherPort.MatchString(strings.Join(slices.Concat(c.Command, c.Env), " ")))
}
