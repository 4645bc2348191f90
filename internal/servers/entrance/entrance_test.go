package entrance

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/lockcheck/lockcheck/internal/servers/authority"
)

// provider is an entrance before a server that fails as the header Idempotency-Key says.
type provider struct {
	address   string
	trusting  *tls.Config
	calls     chan string
	reactions chan string
}

func open(t *testing.T, protocol Protocol) provider {
	a, err := authority.New()
	l, err2 := net.Listen("tcp", "127.0.0.1:0")
	if err := cmp.Or(err, err2); err != nil {
		t.Fatal(err)
	}
	p := provider{l.Addr().String(), &tls.Config{ServerName: "pay.test", RootCAs: x509.NewCertPool()}, make(chan string, 9), make(chan string, 9)}
	p.trusting.RootCAs.AppendCertsFromPEM(a.PEM())
	standIn := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		p.calls <- fmt.Sprint(r.Method, " ", r.URL.Path, " ", string(body))
		switch r.Header.Get("Idempotency-Key") {
		case "error":
			w.WriteHeader(http.StatusInternalServerError)
		case "reset":
			c, _, _ := http.NewResponseController(w).Hijack()
			reset(c.(*net.TCPConn))
		}
	}))
	t.Cleanup(func() { l.Close(); standIn.Close() })
	e := Entrance{
		Certify: func(host string) (*tls.Certificate, error) { return a.Certify(host) },
		Tell:    func(host string, r Reaction) { p.reactions <- fmt.Sprint(host, r) },
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go e.Serve(t.Context(), c.(*net.TCPConn), protocol, standIn.Listener.Addr().String())
		}
	}()
	return p
}

func (p provider) expect(t *testing.T, r Reaction) {
	t.Helper()
	if got := <-p.reactions; got != fmt.Sprint("pay.test", r) {
		t.Errorf("got the reaction %s, want %d", got, r)
	}
}

func (p provider) post(scheme string, trust *tls.Config, key string) error {
	r, _ := http.NewRequest(http.MethodPost, scheme+"://"+p.address+"/charges", strings.NewReader("cents=70"))
	r.Header.Set("Idempotency-Key", key)
	answer, err := (&http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}).RoundTrip(r)
	if err == nil {
		answer.Body.Close()
	}
	return err
}

func TestOnePortTakesHTTPAndHTTPS(t *testing.T) {
	p := open(t, Web)
	for _, scheme := range []string{"http", "https"} {
		if err := p.post(scheme, p.trusting, ""); err != nil || <-p.calls != "POST /charges cents=70" {
			t.Fatalf("the call over %s has not arrived: %v", scheme, err)
		}
	}
	p.expect(t, Accepted)
	if err := p.post("http", nil, "reset"); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want the reset of the connection", err)
	}
}

func TestClientsThatRefuseTheCertificate(t *testing.T) {
	p := open(t, Web)
	if p.post("https", &tls.Config{ServerName: "pay.test", RootCAs: x509.NewCertPool()}, "") == nil {
		t.Fatal("a client without the authority has accepted the certificate")
	}
	p.expect(t, Refused)
	c, err := tls.Dial("tcp", p.address, p.trusting)
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	p.expect(t, HungUp)
}

// letter has the places for what differs between attempts.
const letter = "Message-ID: <%[1]d@shop>\r\nDate: Mon, 4 May 2026 10:00:0%[1]d +0000\r\nSubject: =?utf-8?q?f=C3=BCr_Ann?=\r\nContent-Type: multipart/mixed; boundary=b%[1]d\r\n\r\n" +
	"--b%[1]d\r\nContent-Type: text/plain\r\nContent-Transfer-Encoding: base64\r\n\r\nVGhhbmtz\r\n" +
	"--b%[1]d\r\nContent-Type: application/pdf; name=bill.pdf\r\n\r\ncreated %[1]d\r\n--b%[1]d--\r\n"

func TestEachWayToSendAMailGivesTheSameRequest(t *testing.T) {
	plain := func(address string, _ *tls.Config) (*smtp.Client, error) { return smtp.Dial(address) }
	for i, way := range []struct {
		Protocol
		dial  func(string, *tls.Config) (*smtp.Client, error)
		login sasl.Client
	}{
		{Mail, plain, sasl.NewPlainClient("", "shop", "horse")},
		{Mail, smtp.DialStartTLS, sasl.NewLoginClient("shop", "horse")},
		{SecureMail, smtp.DialTLS, sasl.NewPlainClient("", "shop", "horse")},
		{Either, plain, sasl.NewLoginClient("shop", "horse")},
		{Either, smtp.DialTLS, sasl.NewLoginClient("shop", "horse")},
	} {
		p := open(t, way.Protocol)
		c, err := way.dial(p.address, p.trusting)
		if err != nil {
			t.Fatal(i, err)
		}
		if err := errors.Join(c.Auth(way.login), c.SendMail("shop@a.test", []string{"bob@a.test", "ann@a.test"}, strings.NewReader(fmt.Sprintf(letter, i))), c.Quit()); err != nil {
			t.Fatal(i, err)
		}
		const want = `POST /smtp/mail {"attachments":"bill.pdf","from":"shop@a.test","subject":"für Ann","text":"Thanks","to":["ann@a.test","bob@a.test"]}`
		if got := <-p.calls; got != want {
			t.Errorf("way %d gives %s", i, got)
		}
	}
}

func TestFaultsReachTheSenderOfAMail(t *testing.T) {
	c, err := smtp.Dial(open(t, Mail).address)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	send := func(key string) error {
		return c.SendMail("shop@a.test", []string{"ann@a.test"}, strings.NewReader("Idempotency-Key: "+key+"\r\n\r\nhello"))
	}
	if refusal, ok := errors.AsType[*smtp.SMTPError](send("error")); !ok || !refusal.Temporary() {
		t.Errorf("got %v, want a temporary error", refusal)
	}
	if err := send("reset"); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want the reset of the connection", err)
	}
}
