package entrance

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"sync"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// MailPath is the path of the request that stands for a mail.
const MailPath = "/smtp/mail"

// takeMail speaks SMTP with a client until that connection ends.
func (v *visit) takeMail(c *peeker) {
	_, isSecure := c.Conn.(*tls.Conn)
	answers := bufio.NewReader(v.standIn)
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		v.react(Accepted) // a client says EHLO again after STARTTLS
		return &sending{visit: v, answers: answers}, nil
	}))
	server.Domain, server.AllowInsecureAuth, server.EnableSMTPUTF8, server.ErrorLog = "lockcheck", true, true, log.New(io.Discard, "", 0)
	server.MaxLineLength, server.MaxMessageBytes = 0, 64<<20
	if v.Certify != nil && !isSecure {
		server.TLSConfig = v.config()
	}
	_ = server.Serve(&single{Conn: c, closed: make(chan struct{})}) // it ends with the connection
}

// single is a connection, and a listener that accepts only this connection.
type single struct {
	net.Conn
	taken  bool
	closed chan struct{}
	once   sync.Once
}

func (c *single) Addr() net.Addr { return c.LocalAddr() }

func (c *single) Accept() (net.Conn, error) {
	if !c.taken {
		c.taken = true
		return c, nil
	}
	<-c.closed
	return nil, net.ErrClosed
}

func (c *single) Close() error {
	defer c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// sending implements smtp.AuthSession. It accepts every login, and keeps none.
type sending struct {
	*visit
	answers *bufio.Reader
	from    string
	to      []string
}

func (*sending) AuthMechanisms() []string { return []string{sasl.Plain, sasl.Login} }

func (*sending) Auth(mechanism string) (sasl.Server, error) {
	if mechanism == sasl.Login {
		return &login{"Username:", "Password:"}, nil
	}
	return &login{""}, nil
}

// login has the questions that a client has not answered yet.
type login []string

func (l *login) Next(answer []byte) (question []byte, done bool, _ error) {
	if answer != nil {
		*l = (*l)[1:]
	}
	if len(*l) == 0 {
		return nil, true, nil
	}
	return []byte((*l)[0]), false, nil
}

func (s *sending) Mail(from string, _ *smtp.MailOptions) error {
	s.from = from
	return nil
}

func (s *sending) Rcpt(to string, _ *smtp.RcptOptions) error {
	s.to = append(s.to, to)
	return nil
}

func (s *sending) Reset() { s.from, s.to = "", nil }

func (*sending) Logout() error { return nil }

// Data sends the mail as a request, and gives the client the meaning of the answer.
func (s *sending) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	fields, keys := readLetter(text)
	fields["from"], fields["to"] = s.from, slices.Sorted(slices.Values(s.to))
	switch status, err := s.post(fields, keys); {
	case err != nil:
		reset(s.client)
		return err
	case status >= http.StatusInternalServerError:
		return &smtp.SMTPError{Code: 451, EnhancedCode: smtp.EnhancedCode{4, 3, 0}, Message: "lockcheck has injected this error"}
	case status >= http.StatusBadRequest:
		return &smtp.SMTPError{Code: 550, EnhancedCode: smtp.EnhancedCode{5, 0, 0}, Message: "lockcheck refuses this mail"}
	}
	return nil
}

func (s *sending) post(fields map[string]any, header http.Header) (status int, err error) {
	body, _ := json.Marshal(fields) // it has only texts
	request, _ := http.NewRequest(http.MethodPost, "http://smtp"+MailPath, bytes.NewReader(body))
	request.Header = header
	if err := request.Write(s.standIn); err != nil {
		return 0, err
	}
	answer, err := http.ReadResponse(s.answers, request)
	if err != nil {
		return 0, err
	}
	return answer.StatusCode, answer.Body.Close() // which reads it to its end
}
