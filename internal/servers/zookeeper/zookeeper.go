// Package zookeeper describes how to run ZooKeeper servers.
package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// zookeeper is a member of an ensemble or a standalone server.
func init() {
	servers.Register(servers.Software{
		Name:    "zookeeper",
		Program: "zkServer.sh",
		Places: []string{
			"/usr/share/zookeeper/bin/zkServer.sh", "/opt/zookeeper/bin/zkServer.sh",
			"/opt/homebrew/bin/zkServer", "/usr/local/bin/zkServer", "/home/linuxbrew/.linuxbrew/bin/zkServer",
		},
		Version: regexp.MustCompile(`ZooKeeper, version ([\d.]+)`),
		Complete: func(script string) error {
			_, err := exec.LookPath(java(script))
			return err
		},
		VersionArg: "version",
		Schemes:    []string{"zookeeper"},
		Requires: []servers.Requirement{{
			Name: "zookeeper", Disables: "the backend zookeeper",
			Packages: map[string]string{"apt-get": "zookeeper", "brew": "zookeeper"},
			Hint:     "install ZooKeeper 3.5 or later, and Java",
		}},
		Cluster:   true,
		Promotes:  true,
		Silence:   servers.Silence{Timeout: "the session timeout"},
		Shareable: true,
		Programs: func(s servers.Site) ([]servers.Program, error) {
			var all []servers.Program
			ensemble := make([]*zookeeper, len(s.Servers))
			for i, server := range s.Servers {
				if err := servers.CheckOptions(server, regexp.MustCompile(`^(tickTime|initLimit|syncLimit)$`)); err != nil {
					return nil, err
				}
				z := &zookeeper{bin: s.Bin, name: server.Name, dir: s.Dirs[i], options: server.Options, id: i + 1, ensemble: ensemble, peer: s.Peer, shared: s.Shared}
				for _, port := range []*int{&z.client, &z.quorum, &z.election} {
					var err error
					if *port, err = s.Port(); err != nil {
						return nil, err
					}
				}
				ensemble[i] = z
				all = append(all, z)
			}
			return all, nil
		},
	})
}

var _ servers.Replicated = (*zookeeper)(nil)

type zookeeper struct {
	bin       servers.Binary
	name, dir string
	options   map[string]string
	shared    bool

	id                       int
	ensemble                 []*zookeeper // all members, including this one
	peer                     func(server, addr string, peers []string) (string, error)
	client, quorum, election int // ports
}

func (z *zookeeper) Prepare(context.Context, bool) error {
	settings := map[string]string{
		"dataDir":                z.data(),
		"clientPort":             strconv.Itoa(z.client),
		"clientPortAddress":      "127.0.0.1",
		"maxClientCnxns":         "0", // no limit
		"maxSessionTimeout":      strconv.FormatInt(time.Hour.Milliseconds(), 10),
		"admin.enableServer":     "false",
		"4lw.commands.whitelist": "conf,srvr",
		"initLimit":              "10", // in ticks; short, because a leader without followers blocks the start for this long
		"syncLimit":              "5",
	}
	if z.shared {
		settings["forceSync"] = "no" // it never starts again
	}
	maps.Copy(settings, z.options)
	if len(z.ensemble) > 1 {
		for _, other := range z.ensemble {
			at, err := z.addressOf(other)
			if err != nil {
				return err
			}
			settings["server."+strconv.Itoa(other.id)] = at
		}
	}
	var conf strings.Builder
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		fmt.Fprintf(&conf, "%s=%s\n", name, settings[name])
	}
	return errors.Join(
		os.MkdirAll(z.data(), 0o700),
		os.WriteFile(z.conf(), []byte(conf.String()), 0o600),
		os.WriteFile(filepath.Join(z.data(), "myid"), []byte(strconv.Itoa(z.id)), 0o600),
	)
}

// addressOf returns the address at which z reaches other, with the ports for data and for
// elections. For z itself, it returns the address on which z listens.
func (z *zookeeper) addressOf(other *zookeeper) (string, error) {
	at := "127.0.0.1"
	for _, port := range []int{other.quorum, other.election} {
		to := servers.Address(port)
		if other != z && z.peer != nil {
			var err error
			if to, err = z.peer(other.name, to, []string{z.name}); err != nil {
				return "", err
			}
		}
		_, p, err := net.SplitHostPort(to)
		if err != nil {
			return "", err
		}
		at += ":" + p
	}
	return at, nil
}

func (z *zookeeper) data() string { return filepath.Join(z.dir, "data") }
func (z *zookeeper) conf() string { return filepath.Join(z.dir, "zoo.cfg") }

// Command runs Java itself. The script zkServer.sh would do that too, but faults such as a wrong
// clock apply only to the program that is started first.
func (z *zookeeper) Command() (*exec.Cmd, error) {
	script, err := filepath.EvalSymlinks(z.bin.Path)
	if err != nil {
		return nil, err
	}
	installed := filepath.Dir(filepath.Dir(script))
	classPath := strings.Join([]string{
		"/usr/share/java/zookeeper.jar", "/usr/share/java/slf4j-simple.jar", // Debian's server, and a logger
		filepath.Join(installed, "lib", "*"),         // Apache's archive
		filepath.Join(installed, "libexec/lib", "*"), // Homebrew
	}, ":")
	return exec.Command(java(script),
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", // it starts faster, and needs less memory
		"-XX:-UseG1GC", "-XX:-UseParallelGC", "-XX:-UseZGC", // JAVA_TOOL_OPTIONS may choose one, and the JVM refuses two
		// Members that start at the same time miss each other's first messages. By default, a
		// member doubles its pause before each retry, up to a minute.
		"-Dzookeeper.fastleader.maxNotificationInterval=400",
		"-Dznode.container.checkIntervalMs=1000", // empty containers go within about one session timeout, as with the defaults
		"-Dorg.slf4j.simpleLogger.showDateTime=true",
		"-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn=warn", // or it logs every call of Ready
		"-cp", classPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", z.conf()), nil
}

// defaultJavaHome finds the Java that Homebrew's script selects, which is not on PATH.
var defaultJavaHome = regexp.MustCompile(`\$\{JAVA_HOME:-(/[^}$]+)\}`)

// java returns the Java that ZooKeeper's script would run.
func java(script string) string {
	if home := os.Getenv("JAVA_HOME"); home != "" {
		return filepath.Join(home, "bin", "java")
	}
	text, _ := os.ReadFile(script) // a script that cannot be read selects none
	if home := defaultJavaHome.FindSubmatch(text); home != nil {
		return filepath.Join(string(home[1]), "bin", "java")
	}
	return "java"
}

// Ready checks that the server on the port uses z's data folder. A server prints its
// configuration only once it serves clients.
func (z *zookeeper) Ready(ctx context.Context, _ int) error {
	conf, err := z.ask(ctx, "conf")
	if err != nil {
		return err
	}
	if !strings.Contains(conf, "dataDir="+z.data()+string(filepath.Separator)) {
		return fmt.Errorf("the server on port %d does not serve %s, but answers %q", z.client, z.data(), conf)
	}
	return nil
}

// ask sends one of ZooKeeper's "four letter words".
func (z *zookeeper) ask(ctx context.Context, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", servers.Address(z.client))
	if err != nil {
		return "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := io.WriteString(conn, word); err != nil {
		return "", err
	}
	answer, err := io.ReadAll(conn)
	return string(answer), err
}

func (z *zookeeper) Role(ctx context.Context) (string, error) {
	answer, err := z.ask(ctx, "srvr")
	switch {
	case err != nil:
		return "", err
	case strings.Contains(answer, "Mode: follower"):
		return servers.Replica, nil
	case strings.Contains(answer, "Mode: "): // leader or standalone
		return servers.Primary, nil
	}
	return servers.Electing, nil
}

func (z *zookeeper) Promote(context.Context) error {
	return fmt.Errorf("ZooKeeper cannot be told which server should lead: %w", errors.ErrUnsupported)
}
func (z *zookeeper) Follow(servers.Peer) error { return nil } // it finds the leader itself

func (z *zookeeper) Ended() error   { return nil }
func (z *zookeeper) URL() string    { return "zookeeper://" + servers.Address(z.client) }
func (z *zookeeper) Listens() []int { return []int{z.client, z.quorum, z.election} }
