package confine

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

// dial connects to its arguments, a network and an address. With a third argument, it then keeps the connection.
const dial = "dial"

func TestMain(m *testing.M) {
	selfexec.Register(dial, func(args []string) int {
		conn, err := net.Dial(args[0], args[1])
		if err != nil {
			return 1
		}
		defer conn.Close()
		if len(args) > 2 {
			time.Sleep(time.Hour)
		}
		return 0
	})
	selfexec.Main()
	guardtest.Main(m)
}

func must[T any](t *testing.T) func(T, error) T {
	return func(value T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func listen(t *testing.T, network, address string) net.Listener {
	l := must[net.Listener](t)(net.Listen(network, address))
	t.Cleanup(func() { l.Close() })
	return l
}

// asCache lets the fence take the server at a listener for a cache.
func asCache(f *Fence, l net.Listener) {
	earlier, _ := f.world.earlierListener(netip.MustParseAddrPort(l.Addr().String()))
	f.world.programs.Store(earlier, "redis-server")
}

func starter(command []string) (*guard.Family, error) {
	return guard.StartFamily(command, "", os.Environ(), os.Stderr)
}

func dialing(t *testing.T, to net.Addr, more ...string) []string {
	return must[[]string](t)(selfexec.Command(dial, append([]string{to.Network(), to.String()}, more...)...))
}

// reaches reports whether a child of a shell inside the fence can connect to a listener.
func reaches(t *testing.T, f *Fence, s Subject, l net.Listener) bool {
	command := append([]string{"sh", "-c", `"$@"; exit $?`, "sh"}, dialing(t, l.Addr())...)
	family := must[*guard.Family](t)(f.Start(s, command, starter))
	<-family.Gone
	return family.Err() == nil
}

func needInterception(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux intercepts connections")
	}
}

func TestAConfinedProgramReachesOnlyTheServersOfItsTest(t *testing.T) {
	needInterception(t)
	foreign := listen(t, "tcp", "127.0.0.1:0")
	allowed := listen(t, "tcp", "127.0.0.1:0")
	system := listen(t, "unix", "@lockcheck-test-"+fmt.Sprint(os.Getpid()))
	closed := listen(t, "tcp", "127.0.0.1:0")
	_, port, _ := net.SplitHostPort(allowed.Addr().String())
	f, ctx := Raise(t.Context(), Options{Enforce: true, Allowed: []string{"localhost:" + port}, Dir: t.TempDir()})
	closed.Close()
	for name, l := range map[string]net.Listener{
		"a new server": listen(t, "tcp", "127.0.0.1:0"), "an allowed one": allowed, "a service of the system": system,
		"a new server on an old port": listen(t, "tcp", closed.Addr().String()),
	} {
		if !reaches(t, f, Subject{Name: "copy A"}, l) {
			t.Errorf("%s was refused", name)
		}
	}
	if reaches(t, f, Subject{Name: "copy A"}, foreign) || ctx.Err() != nil {
		t.Errorf("a foreign server was reached, or has stopped the test: %v", context.Cause(ctx))
	}
	notes, breach := f.Close()
	if breach != nil || len(notes) != 1 || !strings.Contains(notes[0], foreign.Addr().String()+", which lockcheck did not start, and was refused") {
		t.Errorf("got %q, %v", notes, breach)
	}
}

func TestAForeignCacheStopsTheTestAndItsSettingIsNamed(t *testing.T) {
	needInterception(t)
	cache := listen(t, "tcp", "127.0.0.1:0")
	url := "redis://:hunter2@" + cache.Addr().String()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "application.yml"), []byte("name: shop\nurl: "+url), 0o600); err != nil {
		t.Fatal(err)
	}
	f, ctx := Raise(t.Context(), Options{Enforce: true, Dir: dir})
	asCache(f, cache)
	if reaches(t, f, Subject{Name: "copy B", Env: []string{"OLD=" + url, "CACHE=" + url, "OLD="}, Downloads: true}, cache) {
		t.Error("the cache was reached")
	}
	cause := context.Cause(ctx)
	_, breach := f.Close()
	want := "copy B tried to connect to Redis at " + cache.Addr().String() + ", which lockcheck did not start. " +
		"The address may come from the variable CACHE, application.yml:2."
	if breach == nil || breach != cause || !strings.Contains(breach.Error(), want) || strings.Contains(breach.Error(), "hunter2") {
		t.Errorf("got %v, and the cause %v", breach, cause)
	}
}

func TestTheSocketOfAForeignDatabaseIsRefused(t *testing.T) {
	needInterception(t)
	dir := must[string](t)(guard.TempDir()) // the path of a socket must be short
	defer guard.RemoveDir(dir)
	socket := listen(t, "unix", filepath.Join(dir, ".s.PGSQL.5432"))
	f, _ := Raise(t.Context(), Options{Enforce: true, Dir: dir})
	reached := reaches(t, f, Subject{}, socket)
	if _, breach := f.Close(); reached || breach == nil {
		t.Errorf("reached: %v; %v", reached, breach)
	}
}

func TestAMissingProgramIsAnErrorOfTheStart(t *testing.T) {
	f, _ := Raise(t.Context(), Options{Enforce: true})
	defer f.Close()
	if _, err := f.Start(Subject{}, []string{"no-such-program"}, starter); err == nil || !strings.Contains(err.Error(), "not found") {
		t.Error(err)
	}
}

func TestWithoutInterceptionAProgramIsKilledAtAForeignCache(t *testing.T) {
	cache := listen(t, "tcp", "127.0.0.1:0")
	f, ctx := Raise(t.Context(), Options{Enforce: true, Dir: t.TempDir()})
	asCache(f, cache)
	family := must[*guard.Family](t)(starter(dialing(t, cache.Addr(), "keep")))
	f.watch(Subject{Name: "copy A"}, family)
	<-family.Gone
	<-ctx.Done()
	if _, breach := f.Close(); breach == nil || !strings.Contains(breach.Error(), "copy A connected to Redis") {
		t.Error(breach)
	}
}

// These destinations are only judged. Nothing connects to them.
func TestVerdictsOnOtherHosts(t *testing.T) {
	for _, c := range []struct {
		address            string
		enforce, downloads bool
		want               verdict
		note               string
	}{
		{"192.0.2.1:5432", true, true, stopTest, ""},
		{"192.0.2.1:5432", false, false, refuse, "warning: it connected to PostgreSQL"},
		{"192.0.2.1:443", true, false, refuse, "--allow-host 192.0.2.1:443"},
		{"192.0.2.1:443", true, true, allow, ""},
		{"192.0.2.1:443", false, false, allow, ""},
		{"192.0.2.1:53", true, false, allow, ""},
		{"192.0.2.2:5432", true, false, allow, ""},
	} {
		f, _ := Raise(t.Context(), Options{Enforce: c.enforce, Allowed: []string{"192.0.2.2:5432"}, Dir: t.TempDir()})
		got := f.judge(Subject{Name: "it", Downloads: c.downloads}, destination{address: netip.MustParseAddrPort(c.address)}, connected)
		notes, _ := f.Close()
		if all := strings.Join(notes, ""); got != c.want || !strings.Contains(all, c.note) || (all == "") != (c.note == "") {
			t.Errorf("%+v: got %v with %q", c, got, notes)
		}
	}
}

func TestLsofFindsListenersAndConnections(t *testing.T) {
	if _, err := exec.LookPath("lsof"); err != nil {
		t.Skip(err)
	}
	l := listen(t, "tcp", "127.0.0.1:0")
	address := netip.MustParseAddrPort(l.Addr().String())
	defer must[net.Conn](t)(net.Dial("tcp", address.String())).Close()
	all := lsofListeners()
	i := slices.IndexFunc(all, func(l listener) bool { return l.accepts(address) })
	if i < 0 || !strings.HasPrefix(filepath.Base(os.Args[0]), lsofProgram(all[i])) {
		t.Errorf("the listeners are %v", all)
	}
	if found := lsofConnections([]int{os.Getpid()}); !slices.Contains(found, address) {
		t.Errorf("the connections lead to %v", found)
	}
}
