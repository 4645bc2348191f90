// Package requests owns the requests of a test. It knows which requests the stories use, and sends them to a copy:
// over HTTP, through a shell command, or by running a job.
package requests

import (
	"cmp"
	"context"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// Copies gives access to the copies that receive the requests. Package processes documents its methods.
type Copies interface {
	Address(name string) string
	Placeholders(name string) program.Values
	Spawn(name string) (*process.Process, error)
}

// Shell has the variables and the secrets of requests. Package processes documents its methods.
type Shell interface {
	Environment(program.Values) []string
	Command(script string, v program.Values) process.Command
	Export(values map[string]string)
	AddSecrets(credentials []string)
	Hide(text string) string
	HideTitle(title string) string
}

// Sender sends requests. Only Send and LatestAddress may be called concurrently.
type Sender struct {
	config *program.Config
	copies Copies
	shell  Shell
	client request.Client

	list        []request.Request
	runsJob     bool
	usualStatus int          // a status of 400 or more with which the request does its work, or 0
	trusted     []string     // the shell commands that have reached a copy
	latest      atomic.Value // see LatestAddress
}

// Result is how a request has ended.
type Result struct {
	Reply  learn.Reply
	Method string // the HTTP method, or ""
	Stray  string // a host outside the test that a shell command has tried to reach, or ""
	// LastStep is when the last step of a sequence began. It is zero for any other request.
	LastStep time.Time

	response request.Response
}

// New returns a sender without requests.
func New(c *program.Config, copies Copies, shell Shell) *Sender {
	return &Sender{config: c, copies: copies, shell: shell}
}

// UseGiven chooses the requests of --request.
func (s *Sender) UseGiven() (err error) {
	s.list, err = s.config.ParseRequests(s.config.Requests...)
	return err
}

// UseJob makes a run of the program the only request.
func (s *Sender) UseJob() {
	s.list = []request.Request{{}}
	s.runsJob = true
}

// UseRecorded chooses recorded requests.
func (s *Sender) UseRecorded(recorded []*routes.Request) {
	s.list = nil
	for _, r := range recorded {
		s.list = append(s.list, r.Sendable())
		s.shell.AddSecrets(request.Credentials(r.Texts()...))
	}
	s.usualStatus = 0
	if len(recorded) == 1 && recorded[0].Status/100 == 4 { // a refused request may write too, as a failed login does
		s.usualStatus = recorded[0].Status
	}
}

// List returns the chosen requests. Stories refer to them by index.
func (s *Sender) List() []request.Request { return s.list }

// Titles returns the observation that names the chosen requests, without their secrets.
func (s *Sender) Titles() (o learn.Begin) {
	for _, r := range s.list {
		o.Titles = append(o.Titles, s.shell.HideTitle(r.Title()))
		o.Operations = append(o.Operations, s.shell.Hide(r.Operation()))
	}
	if cmp.Or(o.Operations...) == "" {
		o.Operations = nil
	}
	return o
}

// Secrets returns the texts in the given requests that may contain secrets.
func (s *Sender) Secrets(environment []string) []string {
	return s.config.RequestSecrets(&s.client, environment)
}

// LatestAddress returns the address of the copy that got the latest request, or "".
func (s *Sender) LatestAddress() string {
	address, _ := s.latest.Load().(string)
	return address
}

// Send sends r to a copy, and waits until the answer comes or ctx ends. It calls arrived when the copy has the request.
// A missing answer is an observation, so Send reports it in Result.Reply.
func (s *Sender) Send(ctx context.Context, r request.Request, to string, arrived func()) Result {
	s.latest.Store(s.copies.Address(to))
	var result Result
	var err error
	switch {
	case s.runsJob:
		result, err = s.runJob(ctx, to)
	case r.Script != "":
		result, err = s.runScript(ctx, r, to, arrived)
	default:
		result, err = s.sendHTTP(ctx, r, to, arrived)
	}
	result.Method = cmp.Or(result.Method, r.Method)
	if err != nil {
		result.Reply.Lost = true
		result.Reply.Said = err.Error()
	}
	return result
}

// runJob runs the job, and waits for its main process. It leaves the children running, because they may continue the work.
func (s *Sender) runJob(ctx context.Context, name string) (result Result, err error) {
	job, err := s.copies.Spawn(name)
	if err != nil {
		return result, err
	}
	result.Reply.Said, err = job.Wait(ctx)
	if err == nil && job.Err() != nil {
		result.Reply.Exit = job.Err().Error()
	}
	return result, err
}

func (s *Sender) sendHTTP(ctx context.Context, r request.Request, to string, arrived func()) (Result, error) {
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { arrived() }})
	response, err := s.client.Send(ctx, r, s.copies.Address(to), s.valuesFor(to))
	reply := learn.Reply{
		Code:       response.Status,
		Body:       response.Body,
		Cookies:    strings.Join(response.Header.Values("Set-Cookie"), "\n"),
		RetryAfter: response.Header["Retry-After"] != nil,
		Usual:      response.Status != 0 && response.Status == s.usualStatus,
		Stopped:    response.Stopped,
	}
	if response.Status/100 == 3 { // the target of a redirect tells whether a form was accepted
		reply.Body = response.Header.Get("Location")
	}
	return Result{Reply: reply, LastStep: response.LastStep, response: response}, err
}

func (s *Sender) valuesFor(name string) request.Values {
	placeholders := s.copies.Placeholders(name)
	return request.ValuesOf(s.shell.Environment(placeholders), placeholders)
}
