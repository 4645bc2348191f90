package processes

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
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/kinds/services/execute/provider"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/entrance"
)

// serveAPI serves the stand-in for an outside API until the rig is closed.
func serveAPI(r *rig.Rig, api *provider.API) error {
	if err := configureAPI(r.Config, api); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: api, ErrorLog: log.New(io.Discard, "", 0), Protocols: new(http.Protocols)}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	go func() { _ = server.Serve(listener) }() // Serve always returns an error when the server is closed
	r.Defer(server.Close)
	r.Values[program.API] = "http://" + listener.Addr().String()
	return serveMail(r, r.Values)
}

func configureAPI(c *program.Config, api *provider.API) error {
	if len(c.Mocks) > 0 && !c.Contained() {
		mock, err := program.ParseMock(c.Mocks[0])
		if err != nil {
			return err
		}
		api.UseMocks(func(context.Context, string) (*url.URL, error) { return mock.URL, nil })
	}
	for _, text := range c.Answers {
		answer, err := request.ParseAnswer(text)
		if err != nil {
			return err
		}
		api.Answers = append(api.Answers, answer)
	}
	return nil
}

// connectAPI gives a copy the placeholders that lead to the stand-in through the copy's proxy.
func connectAPI(r *rig.Rig, c *instance) error {
	address, err := r.Stage.Route(c.name, servicelog.API, r.Values[program.API])
	if err != nil {
		return err
	}
	c.Values[program.API] = address
	return serveMail(r, c.Values)
}

// serveMail starts a mail server that passes each mail to the {api} in values, and adds its placeholders to values.
// The server offers no TLS, because no process of this machine trusts lockcheck's certificates.
func serveMail(r *rig.Rig, values program.Values) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.Defer(func() error {
		cancel()
		return listener.Close()
	})
	standIn := strings.TrimPrefix(values[program.API], "http://")
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil { // the listener is closed
				return
			}
			go entrance.Entrance{}.Serve(ctx, c.(*net.TCPConn), entrance.Mail, standIn)
		}
	}()
	maps.Copy(values, program.MailValues(listener.Addr().String()))
	return nil
}
