package processes

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/process"
	"github.com/lockcheck/lockcheck/internal/kinds/programs/rig"
	"github.com/lockcheck/lockcheck/internal/kinds/services/explain/callsite"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/sleep"
)

// local is the platform for copies that run as processes of this machine.
type local struct {
	options Options
	rig     *rig.Rig
	ready   time.Time // when the copies had started
}

func (l *local) open(context.Context) ([]companion, error) {
	return localCompanions(l.options.Config), nil
}

func localCompanions(c *program.Config) (all []companion) {
	for _, config := range c.LocalCompanions() {
		all = append(all, companion{config: config})
	}
	return all
}

func (*local) place(*instance) {}

func (l *local) startDependents(context.Context) (untested []string, err error) {
	l.ready = time.Now()
	return nil, nil
}

func (l *local) awaitReady(ctx context.Context, c *instance, signs Signs) error {
	if c.isCompanion() {
		signs.AwaitCall()
		if c.Runs() {
			return nil
		}
		place := l.options.Config.Place(program.BesideField)
		return fmt.Errorf("%s: the program %s has ended: %s. It must stay in the foreground", place, c.name, exitOf(ctx, c))
	}
	isUp := c.findAddress
	if l.options.FindsWork {
		isUp = signs.HasCalled
	}
	for deadline := newStartDeadline(l.options.Config.Timeout, time.Now()); c.Runs(); {
		if signs.saidReady() && isUp() {
			return nil
		}
		if deadline.hasPassed(time.Now(), c.Runnable()) {
			return l.timeoutError(c, signs)
		}
		if !sleep.For(ctx, 10*time.Millisecond) {
			return context.Cause(ctx)
		}
	}
	return l.exitError(ctx, c)
}

// exitError explains why a copy has ended before it was ready. It gives only advice that fits what has happened.
func (l *local) exitError(ctx context.Context, c *instance) error {
	what, ifSucceeded := "ended before it opened its port", ". A service must stay in the foreground"
	if l.options.FindsWork {
		what = "has ended"
		ifSucceeded = fmt.Sprintf(". If the program is a job, add --once. A %s must stay in the foreground", c.Config.Kind)
	}
	exit := exitOf(ctx, c)
	advice := ""
	switch {
	case exit == learn.Succeeded:
		advice = ifSucceeded
	case c.name == learn.Second:
		advice = ". Replica A has started, so the two may need the same port or file: give each its own with {port1}, {port2}, {dir} and {copy}"
	}
	return fmt.Errorf("replica %s %s: %s%s", c.name, what, exit, advice)
}

// exitOf describes how a copy has ended.
func exitOf(ctx context.Context, c *instance) string {
	failure, _ := c.Process().Wait(ctx) // the process has ended, so only an interrupt can fail the wait
	return cmp.Or(failure, learn.Succeeded)
}

func (l *local) timeoutError(c *instance, signs Signs) error {
	timeout := l.options.Config.Timeout
	if !signs.saidReady() {
		return fmt.Errorf("replica %s printed no line that matches --ready within %v", c.name, timeout)
	}
	if !l.options.FindsWork {
		instead := ""
		if open := process.Listeners(c.Processes()); open != nil {
			instead = ", but listens on " + strings.Join(open, " and ")
		}
		return fmt.Errorf("replica %s did not open its port within %v%s: let it listen on {port1} of 127.0.0.1. "+
			"If it needs longer, raise --timeout", c.name, timeout, instead)
	}
	if _, err := l.checkProxied(c); err != nil {
		return err
	}
	return learn.Inconclusive("replica %s sent nothing through its proxies within %v: give it {url}, in an argument or with --env. "+
		"If it is a service, add --request", c.name, timeout)
}

// findAddress sets the copy's address, and reports whether its port is open. A program that listens on "localhost" may use IPv6.
func (c *instance) findAddress() bool {
	for _, host := range []string{"127.0.0.1", "::1"} {
		address := net.JoinHostPort(host, c.Direct[program.FreePort(1)])
		if accepts(address) {
			c.address = address
			return true
		}
	}
	return false
}

// defaultPorts has the ports to which clients connect if they get no address.
var defaultPorts = map[int]string{2379: "etcd", 3306: "MySQL", 5432: "PostgreSQL", 6379: "Redis"}

// unreadPorts has the default ports of the databases that lockcheck neither starts nor reads.
var unreadPorts = map[int]string{
	1433: "mssql", 1521: "oracle", 7687: "neo4j", 9042: "cassandra", 9200: "elasticsearch", 26257: "cockroachdb", 27017: "mongodb",
}

func (l *local) checkProxied(c *instance) (unread []string, err error) {
	serverPorts := l.options.Stage.Ports()
	for _, port := range c.RemotePorts() {
		if software := cmp.Or(serverPorts[port], defaultPorts[port]); software != "" {
			return nil, learn.Inconclusive("replica %s goes around the proxies: it is connected to %s on port %d. "+
				"Give it only the addresses in the placeholders, such as {url} and {data.url}", c.name, software, port)
		}
		if software := unreadPorts[port]; software != "" && !hasPort(c.Values, port) { // ignore lockcheck's own random ports
			unread = append(unread, software)
		}
	}
	return unread, nil
}

// portInValue matches a placeholder that is a port, and the port in an address or a URL.
var portInValue = regexp.MustCompile(`(?:^|:)(\d+)(?:$|[,/?])`)

func hasPort(placeholders program.Values, port int) bool {
	for _, value := range placeholders {
		for _, match := range portInValue.FindAllStringSubmatch(value, -1) {
			if match[1] == strconv.Itoa(port) {
				return true
			}
		}
	}
	return false
}

func (*local) review() error { return nil }

func (l *local) writtenDatabases(c *instance) []string {
	return l.options.Config.WrittenSQLite(l.ready, l.rig.Values[program.Dir], guard.OpenFiles(c.Processes()))
}

func (*local) mayBeDatabase(string, servicelog.Calls) bool { return true }

func (l *local) sourceFolders() []string { return []string{l.options.Config.Dir} }

// readSource looks for a relative path in the program's folder, and in the working folders of its processes.
func (l *local) readSource(_ context.Context, c *instance, path string) (text, local string) {
	for _, dir := range append(l.sourceFolders(), process.WorkingFolders(c.Processes())...) {
		local := path
		if !filepath.IsAbs(path) {
			local = filepath.Join(dir, path)
		}
		if text := callsite.ReadFile(local); text != "" {
			return text, local
		}
	}
	return "", ""
}
