package compose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/registry"
)

// Role is what a service does in a test.
type Role int

// The roles, in the order in which they are printed.
const (
	UnderTest Role = iota + 1
	// Companion is a further service with the team's own code that uses the data, such as a worker. It runs as one copy.
	Companion
	Readable
	Replaced
	// Mock is replaced too, but it runs, and answers the calls that the stand-in passes on.
	Mock
	OneShot
	Plain
	// Background is a service that the user has left out, or a worker beside a program that takes no requests.
	Background
	// Controller has the socket of the engine, with which it could reach the developer's containers.
	Controller
)

var roleTexts = map[Role]string{
	UnderTest:  "under test: two replicas",
	Companion:  "takes part, through its own proxies",
	Readable:   "server whose data is compared",
	Replaced:   "replaced by {api}",
	Mock:       "answers the calls that {api} passes on",
	OneShot:    "runs once",
	Plain:      "runs as the file says",
	Background: "stops before the stories, and takes no part",
	Controller: "left out, because it controls the container engine",
}

func wordPattern(alternatives string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(?:^|[^a-z])(?:` + alternatives + `)(?:$|[^a-z])`)
}

var (
	oneShotWords  = wordPattern(`migrat\w*|init(?:db|ializer)?|seed\w*|setup|prestart|bootstrap|flyway|liquibase|dbmate|alembic|psql`)
	workerWords   = wordPattern(`\w*worker|work|celery\w*|sidekiq|resque|horizon|consumer?|queue|scheduler?|cron|beat|housekeeping`)
	frontEndWords = wordPattern(`front\w*|ui|client|vite|webpack\w*|docs|proxy|streaming|cable|websockets?|flower|tests?`)
)

// hasWord reports whether a pattern matches the name of a service, or the last command that it runs.
func hasWord(s types.ServiceConfig, words *regexp.Regexp) bool {
	command := strings.TrimRight(strings.Join(slices.Concat(s.Entrypoint, s.Command), " "), "; \n")
	last := strings.Fields(command[strings.LastIndexAny(command, "&;\n")+1:])
	if flag := slices.IndexFunc(last, func(word string) bool { return word[0] == '-' && word != "-c" && word != "-m" && word != "--" }); flag >= 0 {
		last = last[:flag] // as in "gunicorn --worker-class"
	}
	return words.MatchString(s.Name) || words.MatchString(strings.Join(last[slices.Index(last, "--")+1:], " "))
}

// runsOnce reports whether a service does a job and ends.
func (p *Project) runsOnce(s types.ServiceConfig) bool {
	awaited := p.GetDependentsForService(s, func(d types.ServiceDependency) bool {
		return d.Condition == types.ServiceConditionCompletedSuccessfully
	})
	staysUp := len(s.Ports)+len(s.Expose) > 0 || s.HealthCheck != nil || s.Restart == types.RestartPolicyAlways || s.Restart == types.RestartPolicyUnlessStopped
	return len(awaited) > 0 || !staysUp && hasWord(s, oneShotWords) && !hasWord(s, workerWords)
}

func (p *Project) usesServer(s types.ServiceConfig) bool {
	return slices.ContainsFunc(p.Servers, func(server Server) bool { return p.refersTo(s, server.Service) })
}

// IsEngineSocket reports whether a mount hands the socket of the container engine to a service.
func IsEngineSocket(v types.ServiceVolumeConfig) bool {
	return strings.HasSuffix(v.Source, "/docker.sock") || strings.HasSuffix(v.Source, "/podman.sock")
}

func (p *Project) assignRoles(c *program.Config) (err error) {
	stated, err := p.statedServers(c)
	if err = cmp.Or(err, p.findProviders(c)); err != nil {
		return err
	}
	for _, name := range p.ServiceNames() {
		s := p.Services[name]
		switch software := cmp.Or(stated[name], softwareOf(s)); {
		case p.Roles[name] != 0:
		case p.runsOnce(s) && stated[name] == "":
			p.Roles[name] = OneShot
		case software != "":
			p.Roles[name], p.Servers = Readable, append(p.Servers, Server{name, software})
		default:
			p.Roles[name] = Plain
		}
	}
	slices.SortStableFunc(p.Servers, func(a, b Server) int {
		return slices.Index(allSoftware, a.Software) - slices.Index(allSoftware, b.Software)
	})
	if p.Subject, err = p.chooseSubject(c); err != nil {
		return err
	}
	p.Roles[p.Subject] = UnderTest
	for _, name := range p.With(Plain, OneShot) {
		s := p.Services[name]
		switch {
		case slices.ContainsFunc(s.Volumes, IsEngineSocket) || s.UseAPISocket:
			p.Roles[name] = Controller
		case p.Roles[name] != Plain:
		case slices.Contains(c.Without, name):
			p.Roles[name] = Background
		case c.IsService() && p.canAccompany(s):
			p.Roles[name] = Companion
		case p.worksInBackground(s):
			p.Roles[name] = Background
		}
	}
	for _, name := range c.Without {
		if err := registry.OneOf("service", name, p.ServiceNames()); err != nil {
			return fmt.Errorf("%s: %w", c.Place(program.WithoutField), err)
		} else if p.Roles[name] != Background {
			return fmt.Errorf("%s: %s has another role (%s): name a worker, or another service with your own code", c.Place(program.WithoutField), name, roleTexts[p.Roles[name]])
		}
	}
	return nil
}

// canAccompany reports whether a service may use the data, and can start as late as the copies do.
func (p *Project) canAccompany(s types.ServiceConfig) bool {
	return p.mayUseData(s) && !slices.ContainsFunc(p.With(Readable, OneShot, Plain), func(other string) bool {
		startsLate := p.Roles[other] == Plain && (p.Needs(other, p.Subject) || p.mayUseData(p.Services[other]))
		return p.Needs(other, s.Name) && !startsLate
	})
}

// mayUseData reports whether a service uses a server or looks like a worker. It is false for tools, and for services
// without a network namespace of their own or without a network.
func (p *Project) mayUseData(s types.ServiceConfig) bool {
	if isTool(s) || strings.HasPrefix(s.NetworkMode, types.ServicePrefix) || s.NetworkMode == "none" {
		return false
	}
	return p.usesServer(s) || p.worksInBackground(s) || hasWord(s, workerWords) && s.Image == p.Services[p.Subject].Image
}

// statedServers returns the software that the user has stated, by service.
func (p *Project) statedServers(c *program.Config) (map[string]string, error) {
	stated := map[string]string{}
	for _, entry := range c.Stores {
		name, software, _ := strings.Cut(entry, "=")
		if err := cmp.Or(registry.OneOf("service", name, p.ServiceNames()), registry.OneOf("software", software, allSoftware)); err != nil {
			return nil, fmt.Errorf("%s: want SERVICE=SOFTWARE: %w", c.Place(program.StoreField), err)
		}
		stated[name] = software
	}
	return stated, nil
}

// IsWorker reports whether a service is a companion that the service under test neither needs nor calls.
func (p *Project) IsWorker(service string) bool {
	return p.Roles[service] == Companion && p.worksInBackground(p.Services[service])
}

func (p *Project) worksInBackground(s types.ServiceConfig) bool {
	if isTool(s) || p.Needs(p.Subject, s.Name) || p.PortsInSettings(s.Name) != nil {
		return false
	}
	return hasWord(s, workerWords) || p.usesServer(s) && !p.listens(s) && !hasWord(s, frontEndWords)
}

// chooseSubject returns the service under test. Each sign narrows the candidates, unless none of them has it.
func (p *Project) chooseSubject(c *program.Config) (string, error) {
	if role := p.Roles[c.Subject]; role == Readable || role == Replaced || role == Mock {
		return "", fmt.Errorf("%s: %s has another role (%s): name the service with your own code", c.Place(program.SubjectField), c.Subject, roleTexts[role])
	} else if c.Subject != "" {
		if err := registry.OneOf("service", c.Subject, slices.Concat(p.ServiceNames(), p.DisabledServiceNames())); err != nil {
			return "", fmt.Errorf("%s: %w", c.Place(program.SubjectField), err)
		}
		return c.Subject, nil
	}
	candidates := slices.DeleteFunc(p.With(Plain, OneShot), func(name string) bool {
		return isTool(p.Services[name]) || p.Roles[name] == OneShot && !c.Once
	})
	for _, sign := range []func(types.ServiceConfig) bool{
		func(s types.ServiceConfig) bool { return !c.IsService() || !hasWord(s, workerWords) },
		func(s types.ServiceConfig) bool { return !hasWord(s, frontEndWords) },
		p.usesServer,
		func(s types.ServiceConfig) bool { return (p.listens(s) && !hasWord(s, workerWords)) == c.IsService() },
		func(s types.ServiceConfig) bool { return !c.Once || !hasWord(s, workerWords) },
	} {
		if left := slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return !sign(p.Services[name]) }); len(left) > 0 {
			candidates = left
		}
	}
	switch len(candidates) {
	case 0:
		if hidden := p.DisabledServiceNames(); len(hidden) > 0 {
			return "", fmt.Errorf("%s: your own code seems to be in a profile: choose --service %s", p.place(), strings.Join(hidden, " or --service "))
		}
		return "", fmt.Errorf("%s: no service seems to run your own code: name it with --service. If it runs outside of containers, give its command and --backend in place of this file", p.place())
	case 1:
		return candidates[0], nil
	}
	return "", fmt.Errorf("%s: which service do you want to test? Choose --service %s", p.place(), strings.Join(candidates, " or --service "))
}
