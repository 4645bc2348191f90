package replicas

import (
	"io"
	"log"
	"net"
	"net/http"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/config/request"
)

// openAPI serves the stand-in for an outside API until the session ends.
func (s *session) openAPI() {
	for _, text := range s.Config.Answers {
		answer, err := request.ParseAnswer(text)
		s.fail(err)
		s.api.Answers = append(s.api.Answers, answer)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if s.fail(err); err != nil {
		return
	}
	server := &http.Server{Handler: &s.api, ErrorLog: log.New(io.Discard, "", 0)}
	go func() { _ = server.Serve(listener) }() // it ends when the server is closed
	s.rig.Values[program.API] = "http://" + listener.Addr().String()
	s.rig.Defer(server.Close)
}

// remarkOnKeys passes on the notes of the stand-in. The first story also gets those of the serial runs.
func (t *story) remarkOnKeys() {
	for _, text := range t.api.TakeNotes() {
		t.Remarks = append(t.Remarks, t.rig.Hide(text))
	}
}
