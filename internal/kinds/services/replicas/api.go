package replicas

import (
	"context"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/entrance"
)

// openAPI serves the stand-in for an outside API until the session ends.
func (s *session) openAPI() {
	if len(s.Config.Mocks) > 0 && !s.Config.Contained() {
		mock, err := program.ParseMock(s.Config.Mocks[0])
		s.fail(err)
		s.api.UseMocks(func(context.Context, string) (*url.URL, error) { return mock.URL, nil })
	}
	for _, text := range s.Config.Answers {
		answer, err := request.ParseAnswer(text)
		s.fail(err)
		s.api.Answers = append(s.api.Answers, answer)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if s.fail(err); err != nil {
		return
	}
	server := &http.Server{Handler: &s.api, ErrorLog: log.New(io.Discard, "", 0), Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = server.Serve(listener) }() // it ends when the server is closed
	s.rig.Values[program.API] = "http://" + listener.Addr().String()
	s.rig.Defer(server.Close)
	s.openMail(s.rig.Values)
}

// connectAPI gives a copy the placeholders that lead to the stand-in through its proxy.
func (s *session) connectAPI(name string, values program.Values) {
	var err error
	values[program.API], err = s.rig.Stage.Route(name, servicelog.API, s.rig.Values[program.API])
	s.fail(err)
	s.openMail(values)
}

// openMail adds the placeholders of a mail server that sends each mail to the {api} of some values. It offers no TLS,
// because no process of this machine trusts a certificate of lockcheck's.
func (s *session) openMail(values program.Values) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if s.fail(err); err != nil {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.rig.Defer(func() error { cancel(); return listener.Close() })
	standIn := strings.TrimPrefix(values[program.API], "http://")
	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			go entrance.Entrance{}.Serve(ctx, c.(*net.TCPConn), entrance.Mail, standIn)
		}
	}()
	maps.Copy(values, program.MailValues(listener.Addr().String()))
}

// remarkOnKeys passes on the notes of the stand-in, and its failure to reach a mock. The first story also gets those of the serial runs.
func (t *story) remarkOnKeys() {
	t.fail(t.api.Trouble())
	for _, text := range t.api.TakeNotes() {
		t.Remarks = append(t.Remarks, t.rig.Hide(text))
	}
}
