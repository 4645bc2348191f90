package program

import (
	"errors"
	"regexp"
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Service has the settings of a program that takes requests. [Config.Fields] explains them.
type Service struct {
	Requests []string `json:"requests,omitempty"`
	Headers  []string `json:"headers,omitempty"`
	Prepare  string   `json:"prepare,omitempty"`
	Reset    string   `json:"reset,omitempty"`
	Refused  string   `json:"refused,omitempty"`
	Ignore   []string `json:"ignore,omitempty"`
	Answers  []string `json:"api_answers,omitempty"`
}

const (
	requestField = "request"
	prepareField = "prepare"
)

func (s *Service) fields() []settings.Field {
	return []settings.Field{
		{Name: requestField, Doc: "request to a service: 'METHOD PATH [BODY]', a .http file, or a shell command; may be given several times", Value: settings.List{To: &s.Requests}},
		{Name: "header", Doc: "header of all HTTP requests, as 'NAME: VALUE'; may be given several times", Value: settings.List{To: &s.Headers}},
		{Name: prepareField, Doc: "request or shell command that runs once against a started copy, and hands values to the requests", Value: &s.Prepare},
		{Name: "refused", Doc: "regular expression for the answers that refuse a request, although their status says success; for a job, its last words when it is refused the lock", Value: &s.Refused},
		{Name: "ignore", Doc: "data that may differ from a serial run, as TABLE or TABLE.COLUMN; * matches any text", Value: settings.List{To: &s.Ignore, Split: words}},
		{Name: "api-answer", Doc: "answer of {api}, as '[METHOD] [PATH] STATUS [BODY]'; may be given several times", Value: settings.List{To: &s.Answers}},
		{Name: "reset", Doc: "shell command that restores the data in stores that lockcheck cannot read", Value: &s.Reset, Command: true},
	}
}

// texts returns the settings that may contain secrets and are no shell commands, or need not be.
func (s *Service) texts() []string {
	return slices.Concat(s.Requests, s.Headers, s.Answers, []string{s.Prepare})
}

func (s Service) masked(known secret.Set) Service {
	for _, list := range []*[]string{&s.Requests, &s.Headers, &s.Answers} {
		*list = slices.Clone(*list)
		for i, text := range *list {
			(*list)[i] = known.HideScript(text)
		}
	}
	s.Prepare = known.HideScript(s.Prepare)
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
			if r.Script == "" {
				r.Headers = slices.Concat(common, r.Headers)
			}
			all = append(all, r)
		}
	}
	return all, nil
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
			err = errors.New("the program does not get {api}: pass it, for example with --env API_URL={api}")
		}
		wrong("api-answer", err)
	}
	if !c.IsService() {
		for _, f := range c.Service.fields() {
			switch {
			case !f.IsSet():
			case f.Name == "header" || f.Name == prepareField || f.Name == "refused" && c.Kind != servicelog.Job:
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
		wrong(requestField, errors.New("each copy must listen on its own port: pass {port1} to the program, for example with --env PORT={port1}"))
	}
	for _, text := range c.Requests {
		wrong(requestField, c.checkRequest(text))
	}
	if c.Prepare != "" {
		wrong(prepareField, c.checkRequest(c.Prepare))
	}
	for _, line := range c.Headers {
		_, err := request.ParseHeader(line)
		wrong("header", err)
	}
}

// fixedAddress matches a call of a usual HTTP client with an address that has no placeholder or variable.
var fixedAddress = regexp.MustCompile(`(?s)^(?:curl|wget|http|xh|grpcurl)\s(?:.*?\s)??['"]?(?:https?://[\w.:@-]+|[\w.-]+:\d+)(?:[/'"\s?]|$)`)

// variablePort matches a port that a placeholder or a variable supplies.
var variablePort = regexp.MustCompile(`\{port\d\}|[\w.]:\$`)

func (c *Config) checkRequest(text string) error {
	all, err := c.ParseRequests(text)
	if err != nil || all[0].Script == "" {
		return err
	}
	// A pasted command would send hundreds of requests to the server that it was copied from.
	if fixedAddress.MatchString(all[0].Script) && !variablePort.MatchString(text) {
		return errors.New("the command has a fixed address, so it would reach no copy: write http://127.0.0.1:{port1} in its place")
	}
	return c.checkPlaceholders(requestField, text)
}
