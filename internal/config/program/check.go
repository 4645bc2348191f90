package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/record/worklog"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/servers/redis"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// NoServer is the backend for a lock that needs no server, such as a file lock.
const NoServer = "memory"

// Check completes the description, and returns all mistakes in it. Each names its flag, or its file and line.
func (c *Config) Check() error {
	var errs []error
	wrong := func(field string, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", c.Place(field), err))
		}
	}
	if !c.Contained() && (len(c.Command) == 0 || c.Command[0] == "") {
		return errors.New("which program? Put its command after --, or describe it in " + settings.FileName + " or a compose file")
	}
	for _, f := range c.Compose.fields() {
		if f.IsSet() && !c.Contained() && f.Name != AllowField {
			wrong(f.Name, errors.New("it needs a compose file, as in lockcheck program compose.yaml"))
		}
	}
	if c.Server != nil && c.Backend != "" && c.Backend != custom.Name {
		return fmt.Errorf("%s: it cannot be combined with %s, which describes the lock's server too", c.Place(BackendField), custom.Field)
	}
	if c.Server != nil {
		c.Backend = custom.Name
	}
	if c.Backend == "" {
		return errors.New("which server does the program lock on? Name it with --backend, for example redis, etcd or postgres, or give its command with --server. If the lock needs no server, use --backend " + NoServer)
	}
	if c.Server != nil {
		errs = append(errs, c.Server.Complete(c.Nodes))
	} else {
		wrong(BackendField, c.checkBackend())
	}
	if service, ok := c.AsService(c.Load); ok { // a load that reaches each copy is a request
		*c = *service
	}
	wrong(DataField, c.completeData())
	c.chooseKind()
	c.checkService(wrong)
	c.checkSuite(wrong)
	c.checkCompanions(wrong)
	c.checkAllowed(wrong)
	if errors.Join(errs...) == nil && slices.Contains(c.Faults, worklog.Failover) && c.Pairs() == nil {
		wrong(FaultsField, errors.New("a failover needs a replica: choose a backend such as redis-replicated or postgres-replicated"))
	}
	for _, f := range c.Fields() {
		wrong(f.Name, c.checkField(f))
	}
	for _, pattern := range [][2]string{{"work", c.Work}, {"idle", c.Idle}, {"ready", c.Ready}, {"refused", c.Refused}} {
		if re, err := regexp.Compile(pattern[1]); err != nil {
			wrong(pattern[0], err)
		} else if pattern[1] != "" && re.MatchString("") {
			wrong(pattern[0], fmt.Errorf("%q matches every line: name the text that such lines have", pattern[1]))
		}
	}
	sources := len(slices.DeleteFunc([]bool{c.Uses(Payload), c.Probe != "", c.Work != ""}, func(given bool) bool { return !given }))
	switch {
	case c.TTL < 0:
		wrong("ttl", errors.New("cannot be negative: give the lease that the program uses, such as 5s, or leave it out"))
	case c.Timeout <= 0:
		wrong("timeout", errors.New("must be longer than 0s"))
	case c.Parallel < 0:
		wrong("parallel", errors.New("cannot be negative"))
	case c.Parallel > MaxParallel:
		wrong("parallel", fmt.Errorf("%d is above the limit of %d", c.Parallel, MaxParallel))
	case c.Idle != "" && c.Work == "":
		wrong("idle", errors.New("it needs --work, because it marks the end of the work that --work shows"))
	case c.Idle != "" && c.Idle == c.Work:
		wrong("idle", errors.New("it is the same as --work, so each line would end the work that it shows. For a service that locks in each request, use --request instead"))
	case sources > 1:
		errs = append(errs, errors.New("choose one of {payload}, --probe and --work to show that a replica works"))
	case sources == 0 && !c.Once && !c.ByData() && errors.Join(errs...) == nil:
		errs = append(errs, errors.New("nothing would show that a replica works: let the program run {payload} under its lock, or add --probe or --work. If it does its job and ends, add --once. If it is a service, add --tests or --request. A worker or a scheduler needs a server for its data"))
	}
	return errors.Join(errs...)
}

// Place names a field for messages.
func (c *Config) Place(field string) string {
	if field == CommandField {
		return cmp.Or(c.places[field], "the command")
	}
	return cmp.Or(c.places[field], "--"+field)
}

func (c *Config) checkBackend() error {
	b, err := custom.FindBackend(c.Backend, nil)
	if err == nil && c.Nodes != 0 && !slices.Contains(b.Nodes, c.Nodes) && c.Nodes != len(b.Servers(backends.Options{})) {
		return fmt.Errorf("%s cannot have %d servers: leave out nodes", c.Backend, c.Nodes)
	}
	return err
}

// Lock returns the backend with the lock's servers, under the name that the user chose, and the
// value for backends.Options.Nodes.
func (c *Config) Lock() (_ backends.Backend, nodes int, err error) {
	b, err := custom.FindBackend(c.Backend, c.Server)
	b.Name = c.Backend
	return b, cmp.Or(c.Nodes, fewest(b)), err
}

// fewest returns 1 if a cluster can have a single member, and otherwise 0 for the default.
func fewest(b backends.Backend) int {
	if slices.Contains(b.Nodes, 1) {
		return 1
	}
	return 0
}

// checkField checks the entries of a list, and the placeholders of a command.
func (c *Config) checkField(f settings.Field) error {
	switch f.Name {
	case CommandField:
		return c.checkPlaceholders(f.Name, c.Command...)
	case EnvField:
		if err := (settings.Variables{To: &c.Env}).Check(); err != nil {
			return err
		}
		return c.checkPlaceholders(f.Name, c.Env...)
	case AcceptField:
		return c.completeAccept()
	case FaultsField:
		for _, word := range c.Faults {
			if err := registry.OneOf("fault", worklog.FaultWord(word), worklog.FaultWords()); err != nil {
				return err
			}
		}
	}
	if script := c.scripts()[f.Name]; script != nil {
		return c.checkPlaceholders(f.Name, *script)
	}
	return nil
}

// completeAccept checks the accepted kinds of harm. A flag may have spaces after its commas.
func (c *Config) completeAccept() error {
	for i, kind := range c.Accept {
		c.Accept[i] = strings.ToLower(strings.TrimSpace(kind))
		if err := registry.OneOf("harm", c.Accept[i], servicelog.HarmKinds()); err != nil {
			return err
		}
	}
	if len(c.Accept) > 0 && !c.ByData() && !usesPort(c.Probe) { // such a probe may turn out to be a request
		return errNotByData
	}
	return nil
}

// sampleOf returns a server that has all the placeholders of a backend.
func sampleOf(backend string) []backends.Endpoint {
	if backend == redis.SentinelSoftware {
		return []backends.Endpoint{{Group: redis.SentinelMaster}}
	}
	return []backends.Endpoint{{URL: "postgres:"}} // checkSQLURL rejects the URLs of SQL for other servers
}

func (c *Config) checkPlaceholders(field string, texts ...string) error {
	ofLock := slices.Sorted(maps.Keys(ServerValues(sampleOf(c.Backend), nil)))
	ofData := slices.Sorted(maps.Keys(ServerValues(nil, sampleOf(c.Data))))
	ofCopy := []string{Copy}
	for n := 1; n <= FreePorts; n++ {
		ofCopy = append(ofCopy, FreePort(n))
	}
	ofProgram := field == CommandField || field == EnvField
	for _, name := range settings.Placeholders(texts...) {
		switch {
		case field == settings.BuildField:
			return fmt.Errorf(`{%s} has no value yet, because the build runs before the servers start: use setup for that step (if the braces are not meant for lockcheck, write \{%[1]s})`, name)
		case slices.Contains(ofLock, name) && c.Backend == NoServer:
			return fmt.Errorf("{%s} needs a server: choose another backend than %s", name, NoServer)
		case slices.Contains(ofData, name) && c.Data == "" && c.Contained():
			return fmt.Errorf("{%s} is for an SQL server beside Redis or etcd: write {%s}", name, strings.TrimPrefix(name, dataPrefix))
		case slices.Contains(ofData, name) && c.Data == "":
			return fmt.Errorf("{%s} needs a second server: choose it with --data", name)
		case slices.Contains(sqlURLs, strings.TrimPrefix(name, dataPrefix)):
			if err := c.checkSQLURL(name); err != nil {
				return err
			}
		case (name == sentinelList || name == sentinelGroup) && !slices.Contains(ofLock, name):
			return fmt.Errorf("{%s} needs Sentinels: choose the backend %s", name, redis.SentinelSoftware)
		case name == BaseURL || name == BasePort:
			if !c.Records() {
				return fmt.Errorf("{%s} is the address at which lockcheck records requests: add --tests or --browse", name)
			}
		case slices.Contains(ofCopy, name) && field == testsField:
			return fmt.Errorf("{%s} belongs to one replica: let the tests send their requests to {%s}", name, BaseURL)
		case name == Payload && !ofProgram:
			return fmt.Errorf("only the program can run {%s}: pass it in an argument or in --env", name)
		case slices.Contains(standIns, name) && !c.ByData():
			return fmt.Errorf("{%s}: %w", name, errNotByData)
		case slices.Contains(ofCopy, name) && !ofProgram && field != "probe" && field != requestField:
			return fmt.Errorf("{%s} belongs to one replica, but this command runs once for both: name the replicas as A and B", name)
		case !slices.Contains(slices.Concat(ofLock, ofData, ofCopy, standIns, []string{Dir, Payload}), name):
			known := slices.Concat([]string{Payload, Dir, Copy, FreePort(1)}, ofLock)
			if strings.Contains(name, ".") {
				known = append(ofData, BaseURL, BasePort, SMTPURL, SMTPHost, SMTPPort)
			}
			return settings.UnknownPlaceholder(name, known)
		}
	}
	return nil
}
