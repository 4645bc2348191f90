package locktest

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// clientRole is the first argument of a client process. The second names the
// client's test. The user's own flags follow.
const clientRole = "locktest-client"

// workerRole is the first argument of a process that runs the client of a backend. The second
// names the backend.
const workerRole = "worker"

// openTimeout is how long a client waits for Config.Lock before it gives up and exits. The
// context of Config.Lock ends after half of that time.
const openTimeout = 10 * time.Second

// process describes this process if it is a client. It is nil in the process that runs the
// test.
var process = role()

// role performs the role for which this process was started.
//
// It runs before any test and before TestMain, because a lock server, or the guard that
// cleans up after a killed test, must not run the user's code. A client needs the user's
// test, because only the test knows Config.Lock. So role turns the client's command line
// into `go test -run` of just that test. The test then calls Run as in the parent process,
// and Run acts as the client. Everything else stays the same, including the flags of the
// user's package.
func role() *clientProcess {
	if !testing.Testing() {
		return nil // a program that imports this package has its own arguments
	}
	if len(os.Args) == 3 && os.Args[1] == workerRole && !slices.Contains(backends.Names(), os.Args[2]) {
		return laterWorker()
	}
	selfexec.Main()
	if len(os.Args) < 3 || os.Args[1] != clientRole {
		return nil
	}
	p := &clientProcess{test: os.Args[2]}
	// No time limit: the client ends with the harness.
	os.Args = append([]string{os.Args[0], "-test.run=" + exactPattern(p.test), "-test.timeout=0"}, os.Args[3:]...)
	// The lock, or a program that it starts, may print to standard output by
	// mistake. That must not count as an answer.
	out, err := unix.FcntlInt(1, unix.F_DUPFD_CLOEXEC, 3)
	if err == nil {
		err = unix.Dup2(2, 1)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "locktest: keep standard output for responses:", err)
		os.Exit(1)
	}
	p.out = os.NewFile(uintptr(out), "answers")
	return p
}

// laterWorker puts off the role of a worker, whose backend is in a package that Go initialises
// after this one. The worker runs when package testing parses the flags.
func laterWorker() *clientProcess {
	args := os.Args
	flag.BoolFunc("locktest.worker", "", func(string) error {
		os.Args = args
		selfexec.Main()
		return nil
	})
	os.Args = []string{args[0], "-locktest.worker"}
	return &clientProcess{}
}

// exactPattern returns a pattern for go test -run that matches only the given test.
func exactPattern(test string) string {
	parts := strings.Split(test, "/")
	for i, p := range parts {
		parts[i] = "^" + regexp.QuoteMeta(p) + "$"
	}
	return strings.Join(parts, "/")
}

// clientCommand returns the command line for a client of the test.
func clientCommand(test string) ([]string, error) {
	exe, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the test binary, to run clients from it: %w", err)
	}
	return append([]string{exe, clientRole, test}, ownArgs(os.Args[1:])...), nil
}

// ownArgs removes the flags of go test from the arguments. It keeps -test.short, because
// the test may check that flag before it calls Run.
func ownArgs(args []string) []string {
	var own []string
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(strings.TrimPrefix(args[i], "-"), "=")
		name = strings.TrimPrefix(name, "-")
		switch {
		case !strings.HasPrefix(args[i], "-test.") && !strings.HasPrefix(args[i], "--test."):
			own = append(own, args[i])
		case name == "test.short":
			own = append(own, args[i])
		case !hasValue && !boolFlag(name) && i+1 < len(args):
			i++ // skip the flag's value
		}
	}
	return own
}

// boolFlag reports whether the flag needs no value.
func boolFlag(name string) bool {
	switch name {
	case "test.v", "test.failfast", "test.paniconexit0", "test.benchmem", "test.artifacts", "test.fullpath":
		return true
	}
	return false
}

// Main is for packages whose TestMain does some setup. Call Main there first:
//
//	func TestMain(m *testing.M) {
//		locktest.Main(m)
//		defer setUp()()
//		m.Run()
//	}
//
// In a client process, Main runs the client's test and exits, so that the setup is
// not repeated. In other processes it does nothing. Packages without a TestMain do
// not need Main.
func Main(m *testing.M) {
	if process != nil {
		os.Exit(m.Run())
	}
}

// leave ends a client process. With the race detector, os.Exit would first wait for a
// second. That wait is unnecessary, because races are reported as they happen.
func leave(status int) { syscall.Exit(status) }

// clientProcess describes this process if it is a client.
type clientProcess struct {
	test string   // the client's test
	out  *os.File // for answers
}

// serve runs the client and returns the exit status.
func (p *clientProcess) serve(c Config) int {
	defer crash()
	lock := c.Lock
	c.Lock = func(ctx context.Context, env Env) (Lock, error) {
		watchdog := time.AfterFunc(openTimeout, func() {
			fmt.Fprintf(os.Stderr, "locktest: Config.Lock did not return within %v\n", openTimeout)
			os.Exit(1)
		})
		defer watchdog.Stop()
		return lock(ctx, env)
	}
	if err := serveLock(context.Background(), c, os.Stdin, p.out, nil); err != nil {
		fmt.Fprintln(os.Stderr, "locktest:", err)
		return 1
	}
	return 0
}

// serveLock answers the harness's requests as the client. It connects to the lock and the
// resource with dial; nil means the machine's network.
func serveLock(ctx context.Context, c Config, from io.Reader, out io.Writer, dial client.Dialer) error {
	in := bufio.NewReader(from)
	// The answer to the first request must say what the lock can do, and only an open lock
	// shows that. So read the request here, open the lock, and then let client.Serve
	// answer.
	first, err := in.ReadBytes('\n')
	if err != nil {
		return nil // the harness has ended
	}
	lock, env, err := open(ctx, c, first, dial)
	b := backends.Backend{Name: fmt.Sprintf("%T", lock), Traits: traits(c, lock), Cancellable: c.Cancellable, ConfirmsRelease: c.ConfirmsRelease}
	b.Open = func(context.Context, backends.Config) (backends.Client, error) {
		if err != nil {
			return nil, fmt.Errorf("Config.Lock: %w", err)
		}
		return adapt(c, lock, env.TTL)
	}
	return client.Serve(ctx, io.MultiReader(bytes.NewReader(first), in), out, b, dial)
}

// open calls Config.Lock with the data of the first request.
func open(ctx context.Context, c Config, first []byte, dial client.Dialer) (Lock, Env, error) {
	var r client.Request
	if err := json.Unmarshal(first, &r); err != nil {
		return nil, Env{}, fmt.Errorf("the first request: %w", err)
	}
	env := Env{Process: r.Process, TTL: time.Duration(r.TTL) * time.Millisecond, Dial: dial, client: ctx}
	if dial == nil {
		env.Dial = new(net.Dialer).DialContext
	}
	if c.Servers != NoServers {
		for _, s := range r.Servers {
			env.URLs = append(env.URLs, s.URL)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, openTimeout/2)
	defer cancel()
	l, err := c.Lock(ctx, env)
	if err == nil && l == nil {
		err = fmt.Errorf("it returned neither a lock nor an error")
	}
	return l, env, err
}

// crash ends the process if the lock has panicked, as the panic would end the user's
// program. The failure of the test then shows the panic.
func crash() {
	if p := recover(); p != nil {
		fmt.Fprintf(os.Stderr, "panic: %v\n\n%s", p, debug.Stack())
		os.Exit(2)
	}
}
