package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/postgres"
	"github.com/lockcheck/lockcheck/internal/sys/execstop/stoptest"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// remoteName is a name that leads nowhere.
const remoteName = "db.invalid"

// certificate writes a certificate for localhost and remoteName, but for no IP address. It is its own authority.
func certificate(t *testing.T) (cert, key string) {
	t.Helper()
	private := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), DNSNames: []string{"localhost", remoteName}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true,
	}
	dir := must(os.MkdirTemp("", "certificate")) // the user postgres cannot enter t.TempDir
	t.Cleanup(func() { os.RemoveAll(dir) })
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	account := must(postgres.AccountAt(servers.Site{}))
	err := errors.Join(
		os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, template, template, private.Public(), private))}), 0o644),
		os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(private))}), 0o600),
		account.Own(dir), account.Own(key),
	)
	if err != nil {
		t.Fatal(err)
	}
	return cert, key
}

// running starts the servers of a backend as a user would have, and returns their URLs.
func running(t *testing.T, backend string, options map[string]string) (urls []*url.URL, dataDir string) {
	t.Helper()
	local := must(servers.NewLocal(servers.Options{Dir: t.TempDir()}))
	t.Cleanup(func() { local.Close() })
	wanted := must(backends.Find(backend)).Servers(backends.Options{})
	if options != nil {
		wanted = []backends.Server{{Name: wanted[0].Name, Software: wanted[0].Software, Options: options}}
	}
	nodes, err := local.Start(t.Context(), wanted)
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		urls = append(urls, must(url.Parse(n.Endpoint().URL)))
	}
	return urls, local.DataDir()
}

// runCutHolder runs cut-holder on running servers. A pass also shows that the clients used their proxies.
func runCutHolder(t *testing.T, backend, urls string, status int, want string) {
	t.Helper()
	text := expect(t, []string{"run", "cut-holder", "--backend", backend, "--endpoints", urls, "--ttl", "1s", "--out", t.TempDir()}, status, want)
	if strings.Contains(string(text), "s3c") {
		t.Errorf("a secret is in:\n%s", text)
	}
}

const passed = "No violation"

// opensBehindAProxy connects the backend's client to a URL that stands for remoteName, as a proxy does.
func opensBehindAProxy(t *testing.T, backend, software, address string) {
	t.Helper()
	for origin, opens := range map[string]bool{remoteName + ":1": true, "other.invalid:1": false} {
		config := backends.Config{Process: "A", TTL: time.Second, Servers: []backends.Endpoint{{Software: software, URL: address, Origin: origin}}}
		c, err := must(backends.Find(backend)).Open(t.Context(), config)
		if err == nil {
			c.Close()
		}
		if opens && err != nil || !opens && (err == nil || !strings.Contains(err.Error(), "certificate is valid for")) {
			t.Errorf("as %s: %v", origin, err)
		}
	}
}

func TestRedisWithTLS(t *testing.T) {
	cert, key := certificate(t)
	port := stoptest.FreePort(t)
	_, db := stoptest.Redis(t, nil, "--tls-port", port, "--tls-cert-file", cert, "--tls-key-file", key, "--tls-auth-clients", "no")
	if err := db.ConfigSet(t.Context(), "requirepass", "s3c,ret").Err(); err != nil {
		t.Fatal(err)
	}
	address := "rediss://:s3c,ret@localhost:" + port
	runCutHolder(t, "redis", address, exitEnvironment, "x509")
	t.Setenv("SSL_CERT_FILE", cert)
	runCutHolder(t, "redis", address, exitOK, passed)
	runCutHolder(t, "redis", "rediss://:s3c,ret@127.0.0.1:"+port, exitEnvironment, "127.0.0.1")
	runCutHolder(t, "redis-replicated", "rediss://:s3c,ret@localhost:"+stoptest.FreePort(t)+",localhost:"+port, exitOK, passed)
}

func TestPostgresURLs(t *testing.T) {
	cert, key := certificate(t)
	urls, dir := running(t, "postgres-lease", map[string]string{"ssl": "on", "ssl_cert_file": cert, "ssl_key_file": key})
	login, port := "postgres://"+urls[0].User.String()+"@", urls[0].Port()
	verify := "/postgres?sslmode=verify-full&sslrootcert=" + url.QueryEscape(cert)
	t.Setenv("PGPORT", port)
	for _, address := range []string{
		"localhost" + verify,
		"localhost:" + stoptest.FreePort(t) + ",localhost:" + port + verify,
		remoteName + ":1" + verify + "&host=localhost&port=" + port,
		"localhost" + verify + "&hostaddr=127.0.0.1",
		"/postgres?host=" + url.QueryEscape(filepath.Join(dir, "postgres")),
	} {
		runCutHolder(t, "postgres-lease", login+address, exitOK, passed)
	}
	runCutHolder(t, "postgres-lease", login+"localhost/postgres?host="+remoteName, exitUsage, remoteName+":"+port+" is on another machine")
	opensBehindAProxy(t, "postgres-lease", "postgres", login+urls[0].Host+verify)
}

func TestPgBouncerURL(t *testing.T) {
	urls, _ := running(t, "pgbouncer-session-session", nil)
	expect(t, []string{"run", "contention", "--backend", "pgbouncer-session-session", "--endpoints", urls[0].String(), "--out", t.TempDir()}, exitOK, passed)
}

func TestSentinelURL(t *testing.T) {
	urls, _ := running(t, "redis-sentinel", nil)
	runCutHolder(t, "redis-sentinel", urls[2].String()+","+urls[3].Host, exitOK, passed)
	runCutHolder(t, "redis-sentinel", urls[2].String()+"?master_name=other", exitUsage, `it watches the primaries ["lockcheck"]`)
	runCutHolder(t, "redis", urls[2].String(), exitUsage, "got redis, redis, redis-sentinel")
}

func TestARunningRedisClusterIsRefusedByName(t *testing.T) {
	_, db := stoptest.Redis(t, nil, "--cluster-enabled", "yes", "--cluster-port", stoptest.FreePort(t))
	for _, backend := range []string{"redis", "redis-cluster"} {
		runCutHolder(t, backend, "redis://"+db.Options().Addr, exitUsage, "belongs to a Redis Cluster")
	}
}

func TestNATSWithTLSAndAToken(t *testing.T) {
	cert, key := certificate(t)
	server := must(natsserver.NewServer(&natsserver.Options{
		Host: "127.0.0.1", Port: -1, JetStream: true, StoreDir: t.TempDir(), Authorization: "s3cret", NoSigs: true, TLSTimeout: 10,
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(cert, key))}},
	}))
	server.Start()
	defer server.Shutdown()
	stoptest.Eventually(t, func(context.Context) error {
		if !server.ReadyForConnections(time.Second) {
			return errors.New("NATS is not ready")
		}
		return nil
	})
	t.Setenv("SSL_CERT_FILE", cert)
	runCutHolder(t, "nats", fmt.Sprint("tls://s3cret@localhost:", server.Addr().(*net.TCPAddr).Port), exitOK, passed)
}

func TestAURLThatAsksForTLSNeverConnectsWithoutIt(t *testing.T) {
	urls, _ := running(t, "mariadb-lease", nil)
	for query, want := range map[string]string{
		"tls=true": "TLS requested but", "ssl-mode=REQUIRED": "TLS requested but", "useSSL=true": "TLS requested but",
		"tls=custom": "does not know this use",
	} {
		runCutHolder(t, "mariadb-lease", urls[0].String()+"?"+query, exitEnvironment, want)
	}
	runCutHolder(t, "mariadb-lease", urls[0].String()+"?tls=preferred", exitOK, passed)
	closed := "127.0.0.1:" + stoptest.FreePort(t)
	runCutHolder(t, "zookeeper", "zookeeper://"+closed+"?ssl=true", exitEnvironment, "has no TLS")
	runCutHolder(t, "etcd", "http://"+closed+"?tls=true", exitEnvironment, "encrypts only for")
}
