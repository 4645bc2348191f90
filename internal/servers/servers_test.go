package servers_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	_ "github.com/lockcheck/lockcheck/internal/servers/all"
	_ "github.com/lockcheck/lockcheck/internal/servers/etcd/embedded"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Register("test-harness", harness)
	servers.Register(servers.Software{Name: "test-service", Serve: serveNothing})
	serverstest.Main(m)
}

func TestCloseStopsEverythingAndIsIdempotent(t *testing.T) {
	serverstest.Need(t, "redis")
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("redis"))[0]
	before := serverstest.PIDs(t, n)
	for range 2 {
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if slices.ContainsFunc(before, serverstest.Alive) {
		t.Error("the server is still there")
	}
	if _, err := os.Stat(n.Log()); err != nil {
		t.Errorf("the log is gone: %v", err)
	}
	if _, err := l.Start(t.Context(), serverstest.One("redis")); !errors.Is(err, servers.ErrClosed) {
		t.Errorf("Start after Close = %v", err)
	}
}

// A signal handler calls Close while the main goroutine waits for a server
// that will never be ready.
func TestCloseEndsAStart(t *testing.T) {
	dir := t.TempDir()
	l := serverstest.NewLocalWith(t, servers.Options{Dir: dir, Bin: map[string]string{"redis": script(t, `[ "$1" = --version ] && echo v=7.0 && exit; exec sleep 1000`)}})
	failed := make(chan error, 1)
	go func() {
		_, err := l.Start(t.Context(), serverstest.One("redis"))
		failed <- err
	}()
	serverstest.Eventually(t, "the program started", func() bool {
		_, err := os.Stat(filepath.Join(dir, "redis.log"))
		return err == nil
	})
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-failed; !errors.Is(err, servers.ErrClosed) {
		t.Errorf("Start = %v", err)
	}
}

func TestStartEndsWithItsContext(t *testing.T) {
	l := serverstest.NewLocal(t, map[string]string{"redis": script(t, `[ "$1" = --version ] && echo v=7.0 && exit; exec sleep 1000`)})
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := l.Start(ctx, serverstest.One("redis")); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Start = %v", err)
	}
}

// script writes an executable shell script.
func script(t *testing.T, body string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "program")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+body+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWhatCannotBeStartedIsExplained(t *testing.T) {
	dies := script(t, `[ "$1" = --version ] && echo v=7.0 && exit; echo first; echo 'cannot go on'; exit 3`)
	tests := []struct {
		name    string
		bin     map[string]string
		servers []backends.Server
		want    []string
	}{
		{"no such program", map[string]string{"redis": "/no/such/redis-server"}, serverstest.One("redis"), []string{"/no/such/redis-server", "no such file"}},
		{"not a program", map[string]string{"redis": script(t, "echo hello")}, serverstest.One("redis"), []string{"printed no version", "hello"}},
		{"dies at start", map[string]string{"redis": dies}, serverstest.One("redis"), []string{"redis ended while it started", "exit status 3", "cannot go on"}},
		{"unknown software", nil, serverstest.One("oracle"), []string{`unknown software "oracle"`, "there are etcd, "}},
		{"bad name", nil, []backends.Server{{Name: "../x", Software: "redis"}}, []string{`server name "../x"`}},
		{"same name", nil, append(serverstest.One("test-service"), serverstest.One("test-service")...), []string{`two servers named "test-service"`}},
		{"reserved option", nil, serverstest.One("redis", "port", "6379"), []string{`"port"`, "set by lockcheck itself"}},
		{"line break", nil, serverstest.One("redis", "save", "1 1\nport 6379"), []string{"line break"}},
		{"unknown redis option", nil, serverstest.One("redis", "no-such-directive", "1"), []string{"redis ended while it started", "no-such-directive"}},
		{"unknown etcd option", nil, serverstest.One("etcd", "no-such-option", "1"), []string{`etcd has no option "no-such-option"`}},
		{"bad etcd option", nil, serverstest.One("etcd", "election-timeout", "soon"), []string{`"soon" is not a whole number`}},
		{"unknown postgres setting", nil, serverstest.One("postgres", "no_such_setting", "1"), []string{"postgres ended while it started", "no_such_setting"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if s := tt.servers[0].Software; tt.bin == nil && slices.Contains(servers.Names(), s) {
				serverstest.Need(t, s)
			}
			l := serverstest.NewLocal(t, tt.bin)
			_, err := l.Start(t.Context(), tt.servers)
			if err == nil {
				t.Fatal("Start gave no error")
			}
			for _, want := range tt.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("Start = %v\nwant %q in it", err, want)
				}
			}
			if len(l.Nodes()) != 0 {
				t.Errorf("nodes are left: %v", l.Nodes())
			}
		})
	}
}

func TestUnusableFolder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"", file, filepath.Join(file, "logs")} {
		if _, err := servers.NewLocal(servers.Options{Dir: dir}); err == nil {
			t.Errorf("NewLocal in %q gave no error", dir)
		}
	}
	if _, err := servers.NewLocal(servers.Options{Dir: t.TempDir(), Bin: map[string]string{"oracle": "x"}}); err == nil {
		t.Error("a program for an unknown software gave no error")
	}
}

// If another program takes the port between its choice and its use, Start must
// try another port and never talk to the other program.
func TestTakenPortIsGivenUp(t *testing.T) {
	for _, s := range []string{"redis", "etcd", "postgres"} {
		t.Run(s, func(t *testing.T) {
			serverstest.Need(t, s)
			foreign, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer foreign.Close()
			taken := foreign.Addr().(*net.TCPAddr).Port
			go func() { // it listens but never answers
				for {
					c, err := foreign.Accept()
					if err != nil {
						return
					}
					defer c.Close()
				}
			}()

			l := serverstest.NewLocal(t, nil)
			first := true
			l.SetPorts(func(take func() (int, error)) (int, error) {
				if first {
					first = false
					return taken, nil
				}
				return take()
			})
			n := serverstest.Start(t, l, serverstest.One(s))[0]
			if first {
				t.Fatal("the port was never given out")
			}
			if strings.Contains(n.Endpoint().URL, fmt.Sprintf(":%d", taken)) {
				t.Errorf("the server is at %s, which is another's", n.Endpoint().URL)
			}
			// If no port is free, the error must say so.
			l.SetPorts(func(func() (int, error)) (int, error) { return taken, nil })
			again := serverstest.One(s)
			again[0].Name = "again"
			_, err = l.Start(t.Context(), again)
			if want := fmt.Sprintf("port %d of again is taken", taken); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Start = %v, want %q in it", err, want)
			}
		})
	}
}

// serveNothing is a server inside the harness that closes every connection.
func serveNothing(l net.Listener, options map[string]string) (string, func() error, error) {
	if options["fail"] != "" {
		return "", nil, errors.New(options["fail"])
	}
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			c.Close()
		}
	}()
	return "test://" + l.Addr().String(), l.Close, nil
}

func TestServerInsideTheHarness(t *testing.T) {
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("test-service"))[0]
	addr := strings.TrimPrefix(n.Endpoint().URL, "test://")
	serves := func() bool {
		c, err := net.Dial("tcp", addr)
		if err == nil {
			c.Close()
		}
		return err == nil
	}
	if !serves() {
		t.Errorf("nothing is at %s", addr)
	}
	if _, err := n.PIDs(); err == nil {
		t.Error("PIDs gave no error")
	}
	for range 2 {
		if err := n.Kill(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if serves() {
		t.Error("it serves after Kill")
	}
	if err := n.Restart(t.Context(), false); err != nil {
		t.Fatal(err)
	}
	if !serves() || n.Endpoint().URL != "test://"+addr {
		t.Errorf("after a restart it is at %s and serves: %v", n.Endpoint().URL, serves())
	}
	if _, err := l.Start(t.Context(), []backends.Server{{Name: "b", Software: "test-service", Options: map[string]string{"fail": "no luck"}}}); err == nil || !strings.Contains(err.Error(), "no luck") {
		t.Errorf("Start = %v", err)
	}
}

func TestPowersThatAServerHasNot(t *testing.T) {
	l := serverstest.NewLocal(t, nil)
	n := serverstest.Start(t, l, serverstest.One("test-service"))[0]
	_, roleErr := n.Role(t.Context())
	_, memoryErr := n.LimitMemory(t.Context())
	_, sessionErr := n.EndSessions(t.Context(), "A")
	for what, err := range map[string]error{
		"Role": roleErr, "Promote": n.Promote(t.Context()), "Follow": n.Follow(t.Context(), "x"),
		"LimitMemory": memoryErr, "FreeMemory": n.FreeMemory(t.Context()), "EndSessions": sessionErr,
	} {
		if err == nil || !strings.Contains(err.Error(), "test-service") {
			t.Errorf("%s: error %v, want one that says what the server is", what, err)
		}
	}
}
