package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain/callsite"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// site is where the copies run. Its methods report failures to the session.
type site interface {
	// startServers starts the servers that the stage has not started.
	startServers()
	// place says how a copy starts, unless it runs as processes of this machine.
	place(*replica)
	// awaitStart waits until a copy is ready, and sets its address if it takes requests.
	awaitStart(*replica, startSigns)
	// complete starts whatever needs a ready copy.
	complete()
	// review is called after the serial runs, even if they have failed.
	review()
	// adjustSecrets returns the secrets to hide, given those in the settings.
	adjustSecrets(secret.Set) secret.Set
	// findBypass ends the story if a copy has a connection that passes no proxy.
	findBypass(*replica)
	// isDatabase reports whether another service of a compose file may have the program's data.
	isDatabase(node string) bool
	// folders and openSource are the fields Folders and Open of callsite.Checkout.
	folders() []string
	openSource(of *replica, path string) (text, local string)
}

// startSigns tell how far the start of a copy has come.
type startSigns struct {
	saidReady func() bool // it has printed the line of --ready, or there is none
	talked    func() bool // it has sent a call through its proxies
}

// local is the site of a program that runs as processes of this machine.
type local struct {
	*session
	ready time.Time // when the copies had started
}

func (*local) startServers() {}

func (*local) place(*replica) {}

func (*local) isDatabase(string) bool { return true }

func (s *local) folders() []string { return []string{s.Config.Dir} }

// openSource looks for a relative path in the program's folder, and in the working folders of its processes.
func (s *local) openSource(of *replica, path string) (text, local string) {
	for _, dir := range append(s.folders(), process.WorkingFolders(of.Processes())...) {
		if local = path; !filepath.IsAbs(path) {
			local = filepath.Join(dir, path)
		}
		if text = callsite.ReadFile(local); text != "" {
			return text, local
		}
	}
	return "", ""
}

func (s *local) complete() { s.ready = time.Now() }

// review notes the SQLite databases that the serial runs have written.
func (s *local) review() {
	s.do(func() {
		s.seen.Unread = append(s.seen.Unread, s.Config.WrittenSQLite(s.ready, s.rig.Values[program.Dir], process.OpenFiles(s.a.Processes()))...)
	})
}

func (*local) adjustSecrets(found secret.Set) secret.Set { return found }

func (s *local) awaitStart(r *replica, signs startSigns) {
	began, x, isUp := time.Now(), r.Process(), r.listens
	if r.isCompanion() {
		if s.awaitSigns(r, signs); !r.Runs() {
			failure, _ := x.Wait(s.ctx) // it has ended
			s.fail(fmt.Errorf("%s: the program %s has ended: %s. It must stay in the foreground", s.Config.Place(program.BesideField), r.name, cmp.Or(failure, learn.Succeeded)))
		}
		return
	}
	if r.Config.Kind.FindsWork() {
		isUp = signs.talked
	}
	for r.Runs() && !(signs.saidReady() && isUp()) && time.Since(began) < s.Config.Timeout && sleep.For(s.ctx, 10*time.Millisecond) {
	}
	switch {
	case !r.Runs() && r.Config.Kind.FindsWork():
		failure, _ := x.Wait(s.ctx) // it has ended
		s.fail(fmt.Errorf("copy %s has ended: %s. If the program is a job, add --once. A %s must stay in the foreground, and each copy needs its own ports and files: {port1}, {dir}, {copy}",
			r.name, cmp.Or(failure, learn.Succeeded), r.Config.Kind))
	case !r.Runs():
		failure, _ := x.Wait(s.ctx) // it has ended
		s.fail(fmt.Errorf("copy %s ended before it opened its port: %s. A service must stay in the foreground, and each copy needs its own ports and files: {port1}, {port2}, {dir}, {copy}",
			r.name, cmp.Or(failure, learn.Succeeded)))
	case !signs.saidReady():
		s.fail(fmt.Errorf("copy %s printed no line that matches --ready within %v (see copy-%[1]s.log)", r.name, s.Config.Timeout))
	case isUp():
	case r.Config.Kind.FindsWork():
		s.site.findBypass(r)
		s.doubt("copy %s sent nothing through its proxies within %v: give it {url}, in an argument or with --env. If it is a service, add --request", r.name, s.Config.Timeout)
	default:
		s.fail(fmt.Errorf("copy %s did not open its port within %v (see copy-%[1]s.log): let it listen on {port1} of 127.0.0.1. If it needs longer, raise --timeout", r.name, s.Config.Timeout))
	}
}

// listens looks for the copy's port. A program that listens on "localhost" may have chosen either address.
func (r *replica) listens() bool {
	for _, host := range []string{"127.0.0.1", "::1"} {
		address := net.JoinHostPort(host, r.Direct[program.FreePort(1)])
		if accepts(address) {
			r.address = address
			return true
		}
	}
	return false
}

func accepts(address string) bool {
	c, err := net.DialTimeout("tcp", address, time.Second)
	return err == nil && c.Close() == nil
}

// usualPorts has the ports to which clients connect if they get no address.
var usualPorts = map[int]string{2379: "etcd", 3306: "MySQL", 5432: "PostgreSQL", 6379: "Redis"}

// unreadPorts has the usual ports of the databases that lockcheck neither starts nor reads.
var unreadPorts = map[int]string{1433: "mssql", 1521: "oracle", 7687: "neo4j", 9042: "cassandra", 9200: "elasticsearch", 26257: "cockroachdb", 27017: "mongodb"}

func (s *local) findBypass(r *replica) {
	direct := maps.Clone(usualPorts)
	maps.Copy(direct, s.rig.Stage.Ports())
	for _, port := range r.RemotePorts() {
		if software := direct[port]; software != "" {
			s.doubt("copy %s goes around the proxies: it is connected to %s on port %d. Give it only the addresses in the placeholders, such as {url} and {data.url}", r.name, software, port)
		} else if software := unreadPorts[port]; software != "" && !r.wasGiven(port) {
			s.seen.Unread = append(s.seen.Unread, software)
		}
	}
}

// wasGiven reports whether a port is in one of the copy's placeholders. lockcheck may draw a usual port by chance.
func (r *replica) wasGiven(port int) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Values)), func(value string) bool { return strings.Contains(value, strconv.Itoa(port)) })
}
