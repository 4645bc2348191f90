package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/registry"
	"github.com/lockcheck/lockcheck/internal/selfexec"
)

// Software is a kind of server, with everything that is particular to it. This
// package runs it as a program, or inside the harness if Serve is set.
type Software struct {
	Name string // as in backends.Server: "redis"
	// Serve starts a server that listens on l, and returns its URL and a
	// function that stops it. The server must close l. After stop it may be
	// started again, on the same address and without data.
	Serve func(l net.Listener, options map[string]string) (url string, stop func() error, err error)

	// binary is set if this software uses the program and the image of other software.
	// It is the name of that other software, and the fields from program to image stay
	// empty. Options.Bin and ContainerOptions.Versions also list the program under that
	// name.
	binary     string
	program    string                  // name on PATH and in the image: "redis-server"
	places     []string                // patterns of paths where it may be, besides the usual ones
	complete   func(path string) error // returns an error if other required files are missing; may be nil
	version    *regexp.Regexp          // finds the version in what the program prints
	versionArg string                  // argument that prints the version; "" means --version
	image      image

	ports    []int         // where it listens in a container
	schemes  []string      // URL schemes for clients; the first is the usual one
	example  string        // URL of a server that a user may run
	requires []requirement // what Doctor looks for; by default it looks for the program

	// standbyOf is the software whose servers this one copies and can replace.
	standbyOf string
	// leads means that servers of a cluster elect a leader, which hands over on request.
	leads bool
	// promotes means that servers choose a new primary by themselves if the old one is gone.
	promotes bool
	// anywhere means that it can listen on other addresses than 127.0.0.1.
	anywhere bool
	// cluster means that servers that start together form one system.
	cluster bool
	// needs returns the names of the servers that must be ready before a server can
	// start, according to that server's options. Nil means none.
	needs func(backends.Server) []string
	// programs returns the programs that run the servers of a site, without starting
	// them. If a port turns out to be taken, it is called again with other ports.
	programs func(site) ([]program, error)
}

// Binary is an installed or embedded program.
type Binary struct {
	Path    string // "embedded" if it is part of this program
	Version string // version that the program reports: "7.0.15"
}

// site is the environment in which servers are set up.
type site struct {
	bin     Binary
	servers []backends.Server
	dirs    []string                                                          // data folders of the servers, which do not exist yet
	port    func() (int, error)                                               // returns a free port that no other server gets
	peer    func(server, addr string, peers []string) (string, error)         // see Options.Peer; nil for none
	host    func(server string) (string, error)                               // see Options.Host; nil for none
	dial    func(ctx context.Context, network, addr string) (net.Conn, error) // see Options.Dial; nil for none
	cache   *Cache
	reach   func(source, target string) (peer, error) // how one server reaches another that it needs
	// image is set if the servers run in containers; nil means processes.
	image *softwareImage
}

// hostOf returns the address at which the harness and the clients reach a server.
func (s site) hostOf(server string) (string, error) {
	if s.host == nil {
		return "127.0.0.1", nil
	}
	return s.host(server)
}

// program is one server process. Its methods are not called concurrently.
type program interface {
	// prepare creates and fills the data folder, which does not exist yet. again is set
	// if the server has run before and lost its data.
	prepare(ctx context.Context, again bool) error
	// command returns the command that starts the server. Its working folder is
	// the data folder.
	command() (*exec.Cmd, error)
	// ready returns nil once the server accepts requests. It checks that the answer
	// comes from the process pid, not from another program on the same port. It is
	// called every few milliseconds. pid is 0 for a container, which has its own
	// address.
	ready(ctx context.Context, pid int) error
	// ended removes what a killed server leaves outside its folder.
	ended() error
	// url returns the URL for clients.
	url() string
	// listens returns the ports that the server listens on.
	listens() []int
}

var programs = registry.New[Software]("software")

// Register adds a kind of server. Call it only from init functions.
func Register(s Software) { programs.Register(s.Name, s) }

// Names returns the names of all software, sorted.
func Names() []string { return programs.Names() }

// Versioned returns the names of the software whose version can be chosen.
func Versioned() []string {
	return slices.DeleteFunc(Names(), func(name string) bool { s, _ := programs.Find(name); return s.image.name == "" })
}

// HasLeader reports whether servers with this software elect a leader.
func HasLeader(software string) bool {
	s, err := programs.Find(software)
	return err == nil && s.leads
}

// BuiltIn reports whether servers with this software run inside lockcheck. Only
// lockcheck's own clients speak their protocol.
func BuiltIn(software string) bool {
	s, err := programs.Find(software)
	return err == nil && s.Serve != nil
}

// ParseURL parses the URL of a server, and returns the software that is reached at such URLs.
func ParseURL(address string) (u *url.URL, software string, err error) {
	u, err = url.Parse(address)
	var examples []string
	for _, name := range Names() {
		s, _ := programs.Find(name)
		if err == nil && u.Host != "" && slices.Contains(s.schemes, u.Scheme) {
			return u, name, nil
		}
		if s.example != "" {
			examples = append(examples, fmt.Sprintf("%s (%s)", s.example, name))
		}
	}
	return nil, "", fmt.Errorf("want a URL such as %s", strings.Join(examples, ", "))
}

// Find looks for the program of server software: at path or, if that is empty, on PATH
// and in the usual places. The error wraps [exec.ErrNotFound] if there is none. Software
// that runs inside the harness is always found.
func Find(ctx context.Context, name, path string) (Binary, error) {
	s, err := programs.Find(name)
	if err != nil {
		return Binary{}, err
	}
	if s.Serve != nil {
		return Binary{Path: embedded}, nil
	}
	return s.installed().find(ctx, path)
}

// installed returns the software that the program belongs to: the one named in binary,
// or s itself.
func (s Software) installed() Software {
	if s.binary == "" {
		return s
	}
	other, err := programs.Find(s.binary)
	if err != nil {
		panic(err) // a mistake in this package
	}
	return other
}

// find returns the software's own program, at path or in its usual places.
func (s Software) find(ctx context.Context, path string) (Binary, error) {
	number, built := embeddedVersions[s.Name]
	inside := Binary{Path: embedded, Version: number + " (embedded)"}
	if path == embedded && built {
		return inside, nil
	}
	found, err := locate(path, s.program, append(slices.Clone(s.places), usualPlaces(s.program)...)...)
	if path == "" && built && errors.Is(err, exec.ErrNotFound) {
		return inside, nil
	}
	if err == nil && s.complete != nil {
		err = s.complete(found)
	}
	if err != nil {
		return Binary{}, err
	}
	v, err := s.versionOf(ctx, found)
	return Binary{Path: found, Version: v}, err
}

// embedded is the path of programs that are built into this one.
const embedded = "embedded"

// embeddedVersions contains the versions of the built-in programs, by software.
var embeddedVersions = map[string]string{}

// Embed adds a program that is built into this one. Servers of the software run it if no
// program is installed. serve runs a server with the given configuration file until the
// server fails. Call Embed only from init functions.
func Embed(software, version string, serve func(conf string) error) {
	embeddedVersions[software] = version
	role := software + "-" + embedded
	selfexec.Register(role, func(args []string) int {
		err := errors.New("want the path of a configuration file")
		if len(args) == 1 {
			err = serve(args[0])
		}
		fmt.Fprintf(os.Stderr, "%s: %v\n", software, err)
		return 1
	})
	// Package locktest runs roles from its init function, which may already have returned.
	if len(os.Args) > 1 && os.Args[1] == role {
		selfexec.Main()
	}
}

// embeddedCommand returns the command that runs a built-in program.
func embeddedCommand(software, conf string) (*exec.Cmd, error) {
	argv, err := selfexec.Command(software+"-"+embedded, conf)
	if err != nil {
		return nil, err
	}
	return exec.Command(argv[0], argv[1:]...), nil
}

// locate returns the program at path. If path is empty, it returns the program called
// name on PATH, or else the highest version among the files that match the patterns.
func locate(path, name string, patterns ...string) (string, error) {
	if path != "" {
		p, err := exec.LookPath(path)
		if err != nil {
			return "", fmt.Errorf("find the chosen %s: %w", name, err)
		}
		return p, nil
	}
	if p, err := exec.LookPath(name); err == nil {
		return p, nil
	}
	for _, pattern := range patterns {
		matches, err := filepath.Glob(pattern)
		if err != nil {
			return "", err
		}
		slices.SortFunc(matches, func(a, b string) int { return -compareNumbers(a, b) })
		for _, m := range matches {
			if p, err := exec.LookPath(m); err == nil {
				return p, nil
			}
		}
	}
	return "", fmt.Errorf("no %s on PATH, nor in the usual places: %w", name, exec.ErrNotFound)
}

// usualPlaces returns the places where package managers put a program, besides
// the usual PATH.
func usualPlaces(name string) []string {
	var all []string
	for _, dir := range []string{"/usr/local/bin", "/usr/local/sbin", "/usr/sbin", "/opt/homebrew/bin", "/snap/bin"} {
		all = append(all, filepath.Join(dir, name))
	}
	return all
}

var number = regexp.MustCompile(`\d+`)

// compareNumbers compares the numbers in two strings, one by one.
func compareNumbers(a, b string) int {
	numbers := func(s string) (all []int) {
		for _, d := range number.FindAllString(s, -1) {
			n, _ := strconv.Atoi(d) // an overflow counts as 0
			all = append(all, n)
		}
		return all
	}
	return slices.Compare(numbers(a), numbers(b))
}

// programFile identifies an installed program until it is replaced.
type programFile struct {
	software, path string
	size, modified int64
}

// knownVersions caches the results of versionOf, by programFile.
var knownVersions sync.Map

// versionOf asks a program for its version, unless it has answered before.
func (s Software) versionOf(ctx context.Context, path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	file := programFile{s.Name, path, info.Size(), info.ModTime().UnixNano()}
	if version, ok := knownVersions.Load(file); ok {
		return version.(string), nil
	}
	out, err := output(ctx, exec.Command(path, s.versionArgument()))
	if err != nil {
		return "", fmt.Errorf("ask %s for its version: %w", path, err)
	}
	version, err := s.versionIn(out, path)
	if err == nil {
		knownVersions.Store(file, version)
	}
	return version, err
}

func (s Software) versionArgument() string { return cmp.Or(s.versionArg, "--version") }

// versionIn finds the version in the output of a program.
func (s Software) versionIn(output, program string) (string, error) {
	m := s.version.FindStringSubmatch(output)
	if m == nil {
		return "", fmt.Errorf("%s %s printed no version: %q", program, s.versionArgument(), strings.TrimSpace(output))
	}
	return m[1], nil
}

// checkOptions returns an error if a user may not set an option, or if a value contains
// a line break, which would end its line in a configuration file.
func checkOptions(s backends.Server, name *regexp.Regexp, reserved ...string) error {
	for _, k := range slices.Sorted(maps.Keys(s.Options)) {
		switch {
		case !name.MatchString(k):
			return fmt.Errorf("server %s: %s has no option %q", s.Name, s.Software, k)
		case slices.Contains(reserved, k):
			return fmt.Errorf("server %s: the option %q is set by lockcheck itself", s.Name, k)
		case strings.ContainsAny(s.Options[k], "\r\n\x00"):
			return fmt.Errorf("server %s: the value of option %q contains a line break", s.Name, k)
		}
	}
	return nil
}
