package framework

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// This file finds the variables that an application reads, and chooses those that do not describe a server.

// nodeVariable is an environment variable. In lockcheck.yaml, neighbours with the same comment share it.
type nodeVariable struct{ Name, Value, Comment string }

// nodeVariables is the field env of lockcheck.yaml.
type nodeVariables []nodeVariable

func (all nodeVariables) has(name string) bool {
	return slices.ContainsFunc(all, func(v nodeVariable) bool { return v.Name == name })
}

// add keeps the first value of a name.
func (all *nodeVariables) add(v nodeVariable) {
	if !all.has(v.Name) {
		*all = append(*all, v)
	}
}

var (
	nodeUsesVariables = regexp.MustCompile(`(?i)env|config`)
	nodeVariableName  = regexp.MustCompile(`\b[A-Z][A-Z0-9_]+\b`)
	// nodeVariableUses match the places at which the names of variables stand.
	nodeVariableUses = []*regexp.Regexp{
		regexp.MustCompile(`(?i:env)\w*\??\.[A-Z][A-Z0-9_]+\b`),                                                                       // process.env.PORT, env.PORT
		regexp.MustCompile(`["'\x60][A-Z][A-Z0-9_]+["'\x60]`),                                                                         // env['PORT'], config.get('PORT')
		regexp.MustCompile(`\{[^{}]*\}\s*(:[^=\n]+)?=\s*[\w.]*env\b`),                                                                 // const { PORT } = process.env
		regexp.MustCompile(`\b[A-Z][A-Z0-9_]+[!?]?:\s*(\{|(Joi|joi|z|v|yup|Type)\s*\.|(str|port|num|url|host|bool)\(|string|number)`), // a schema
	}
)

// variablesRead returns the names that the sources seem to take from the environment, in alphabetical order.
func (n *nodeProject) variablesRead() (names []string) {
	for _, f := range n.code {
		if !nodeUsesVariables.MatchString(f.path + f.text) {
			continue
		}
		for _, use := range nodeVariableUses {
			places := strings.Join(use.FindAllString(f.text, -1), " ")
			names = append(names, nodeVariableName.FindAllString(places, -1)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var (
	nodeExampleEnvFiles = []string{".env.example", ".env.sample", ".env.template", ".env.dist", ".env.defaults", ".env-example", ".example.env", "example.env", "sample.env", "env.example"}
	nodeTestEnvFiles    = []string{".env.test.local", ".env.test", ".env.testing", "test.env", ".test.env", ".env.test.example"}

	nodeEnvLine = regexp.MustCompile(`(?m)^[ \t]*(?:export +)?(\w+)[ \t]*=[ \t]*["']?([^"'\s]*)`)
)

// exampleEnvFile returns the file that a new member of the team would copy to .env, or "".
func (n *nodeProject) exampleEnvFile() string {
	if i := slices.IndexFunc(nodeExampleEnvFiles, n.has); i >= 0 {
		return nodeExampleEnvFiles[i]
	}
	return ""
}

// envFiles returns the files with variables for tests or for development. Most of them may hold secrets.
func (n *nodeProject) envFiles() []string {
	return slices.Concat(nodeTestEnvFiles, []string{".env"}, nodeExampleEnvFiles)
}

// envFile returns the variables of a file, with the first word of each value. No value may reach lockcheck.yaml.
func (n *nodeProject) envFile(file string) (all nodeVariables) {
	for _, m := range nodeEnvLine.FindAllStringSubmatch(n.text(file), -1) {
		all = append(all, nodeVariable{Name: m[1], Value: m[2]})
	}
	return all
}

var (
	nodeEnvAssignment = regexp.MustCompile(`(?m)^process\.env(?:\.|\[["'])(\w+)(?:["']\])?\s*=\s*(?:'([^'\\\n]*)'|"([^"\\\n]*)")[ \t]*(?:;|$|//)`)
	nodeEnvDefault    = regexp.MustCompile(`(?m)^process\.env\.(\w+)\s*(?:\?\?=|\|\|=|=\s*process\.env\.\w+\s*(?:\?\?|\|\|))\s*(?:'([^'\\\n]*)'|"([^"\\\n]*)")[ \t]*(?:;|$|//)`)
	vitestEnvBlock    = regexp.MustCompile(`\benv\s*:\s*\{[^{}]*\}`)
	vitestEnvEntry    = regexp.MustCompile(`(\w+)\s*:\s*(?:'([^'\\\n]*)'|"([^"\\\n]*)")`)
)

// assignments returns the variables to which a file gives a fixed text when it is loaded.
func (f nodeFile) assignments() []nodeVariable {
	all := nodeVariablesIn(nodeEnvAssignment, f.text)
	if strings.HasPrefix(path.Base(f.path), "vite") {
		all = append(all, nodeVariablesIn(vitestEnvEntry, vitestEnvBlock.FindString(f.text))...)
	}
	return all
}

// nodeVariablesIn returns the matches of a pattern whose groups are a name, and its value in either kind of quotes.
func nodeVariablesIn(pattern *regexp.Regexp, text string) (all []nodeVariable) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, nodeVariable{Name: m[1], Value: m[2] + m[3]})
	}
	return all
}

var (
	nodePortName = regexp.MustCompile(`^(TEST_)?((APP|APPLICATION|SERVER|HTTP|API|NODE|EXPRESS|WEB|BACKEND|SERVICE|LISTEN)_)?PORT(_TEST)?$`)
	nodeHostName = regexp.MustCompile(`^((APP|SERVER|HTTP|LISTEN)_)?HOST$`)
)

// addPort lets each copy listen on its own port. Only a copy has {port1}, so it returns assignments of the port of
// BASE_URL for the tests. The setup gets those whose variable has no default, because its settings may demand them.
func (n *nodeProject) addPort(env *nodeVariables) (forTests, forSetup string) {
	read := n.variablesRead()
	for _, name := range read {
		switch {
		case env.has(name):
		case nodePortName.MatchString(name):
			env.add(nodeVariable{Name: name, Value: "{port1}"})
			assignment := name + "={base.port} "
			forTests += assignment
			withDefault := regexp.MustCompile(`\b` + name + `\W{0,2}\s*(\|\||\?\?)`)
			if n.filesWhere(func(f nodeFile) bool { return withDefault.MatchString(f.text) }) == nil {
				forSetup += assignment
			}
		case nodeHostName.MatchString(name):
			env.add(nodeVariable{Name: name, Value: "127.0.0.1"})
		}
	}
	if forTests == "" {
		env.add(nodeVariable{Name: "LOCKCHECK_PORT", Value: "{port1}", Comment: "The application reads no variable for its port, so the shim moves it here."})
	}
	if slices.Contains(read, "BASE_URL") { // lockcheck sets it for the tests, so the copies need the same value
		env.add(nodeVariable{Name: "BASE_URL", Value: "{base.url}"})
	}
	return forTests, forSetup
}

var (
	nodeAsksForTests = regexp.MustCompile(`(?i)^(\s*)if\s*\(.*(["']test(ing)?["']|is_?test)`)
	nodeStartsServer = regexp.MustCompile(`(?i)\.listen\(|(^|[\s){.])(start|main|run|boot|bootstrap|init|serve|listen)(server|app|application)?\(`)
)

// addMode sets NODE_ENV. The copies get the value of the tests, so that both have the same settings,
// unless the server would then not listen. It returns the assignment that the tests need in that case.
func (n *nodeProject) addMode(env *nodeVariables, tests nodeTests, server nodeCommand) (forTests string) {
	mode := cmp.Or(tests.runners[0].variable("NODE_ENV"), "test")
	guarded := n.filesWhere(func(f nodeFile) bool {
		isServer := f.path == server.entry() || strings.Contains(f.text, ".listen(")
		return isServer && !f.isTest() && startsUnlessTested(f.text)
	})
	if guarded == nil {
		env.add(nodeVariable{Name: "NODE_ENV", Value: nodeLiteral(mode)})
		return ""
	}
	n.note("%s does not start the server in tests, so the replicas get NODE_ENV=development.", guarded[0])
	env.add(nodeVariable{Name: "NODE_ENV", Value: "development"})
	return "NODE_ENV=" + nodeLiteral(shell.Quote(mode)) + " "
}

// startsUnlessTested reports whether a source starts its server in an "if" that asks for the mode of tests.
// The indentation tells where that statement ends.
func startsUnlessTested(source string) bool {
	isInside := false
	indent := ""
	for line := range strings.Lines(source) {
		rest, isDeepEnough := strings.CutPrefix(line, indent)
		goesOn := strings.TrimSpace(line) == "" || isDeepEnough && strings.IndexAny(rest, " \t{}") == 0
		isInside = isInside && goesOn
		if m := nodeAsksForTests.FindStringSubmatch(line); m != nil && !isInside {
			isInside = true
			indent = m[1]
		}
		if isInside && nodeStartsServer.MatchString(line) {
			return true
		}
	}
	return false
}

var (
	nodeSigningKey  = regexp.MustCompile(`^((JWT|SESSION|COOKIE|TOKEN|AUTH|APP|ACCESS|REFRESH|CSRF)_)*SECRET(_(KEY|TOKEN|JWT|ACCESS|REFRESH))*$|^JWT_KEY$`)
	nodeRateLimit   = regexp.MustCompile(`(RATE_?LIMIT|THROTTLE).*_(MAX|LIMIT|POINTS|REQUESTS)$`)
	nodeDatabaseTLS = regexp.MustCompile(`^(DB|DATABASE|PG|POSTGRES|MYSQL|REDIS)_(USE_)?(SSL|TLS)(_ENABLED)?$`)
)

// addSettings adds the variables on which the tests and the copies must agree.
func (n *nodeProject) addSettings(env *nodeVariables, commands []nodeCommand, server nodeCommand) {
	if folders := server.variable("NODE_PATH"); folders != "" {
		env.add(nodeVariable{Name: "NODE_PATH", Value: nodeLiteral(folders)})
	}
	fixed := n.variablesOfTests()
	for _, c := range commands {
		fixed = append(fixed, c.variables...)
	}
	for _, v := range fixed {
		_, isServer := nodeRoleOf(v.Name)
		scheme, _, _ := strings.Cut(v.Value, "://")
		isAddress := isServer || nodeSchemes[scheme] != "" || nodePortName.MatchString(v.Name)
		isSetElsewhere := slices.Contains([]string{"NODE_OPTIONS", "NODE_PATH", "BASE_URL"}, v.Name)
		turnsOffChecks := v.Name == "NODE_TLS_REJECT_UNAUTHORIZED"
		if !isAddress && !isSetElsewhere && !turnsOffChecks {
			env.add(nodeVariable{v.Name, nodeLiteral(v.Value), "Your scripts and tests set these."})
		}
	}

	var ofTests nodeVariables
	for _, file := range n.testEnvFiles(commands) {
		ofTests = append(ofTests, n.envFile(file)...)
	}
	var turnedOn nodeVariables
	for _, file := range n.envFiles() {
		turnedOn = append(turnedOn, slices.DeleteFunc(n.envFile(file), func(v nodeVariable) bool { return v.Value != "true" })...)
	}
	for _, name := range n.variablesRead() {
		switch {
		case nodeSigningKey.MatchString(name) && !ofTests.has(name):
			value := "made-up-for-lockcheck-" + strings.ToLower(name) + "-0123456789"
			env.add(nodeVariable{name, value, "Both replicas and the tests must sign with the same keys."})
		case nodeRateLimit.MatchString(name) && !ofTests.has(name):
			env.add(nodeVariable{name, "1000000", "lockcheck repeats each request many times."})
		case nodeDatabaseTLS.MatchString(name) && turnedOn.has(name):
			env.add(nodeVariable{name, "false", "lockcheck's servers have no TLS."})
		}
	}
}

// variablesOfTests returns the values that the code of the tests sets for all of them. It leaves out the files that Git
// ignores, because users commit lockcheck.yaml.
func (n *nodeProject) variablesOfTests() (all []nodeVariable) {
	for _, f := range n.code {
		set := slices.Concat(f.assignments(), nodeVariablesIn(nodeEnvDefault, f.text))
		// What a single test sets does not hold for the others, unless it is the key of their tokens.
		if nodeSupertest.MatchString(f.text) || matchesAny([]string{"*.test.*", "*.spec.*"}, path.Base(f.path)) {
			set = slices.DeleteFunc(set, func(v nodeVariable) bool { return !nodeSigningKey.MatchString(v.Name) })
		}
		switch {
		case !f.isTest() || len(set) == 0:
		case n.isIgnored(f.path):
			n.note("Git ignores %s, so lockcheck.yaml has none of its values. If the application needs them, export them before the test.", f.path)
		default:
			all = append(all, set...)
		}
	}
	return all
}

var nodeTestEnvName = regexp.MustCompile(`test|\bci\b`)

// testEnvFiles returns the files with variables that the project has for its tests.
func (n *nodeProject) testEnvFiles(commands []nodeCommand) (files []string) {
	var named []string
	for _, c := range commands {
		named = append(named, slices.DeleteFunc(slices.Clone(c.envFiles), func(file string) bool { return !nodeTestEnvName.MatchString(file) })...)
	}
	for _, file := range slices.Concat(named, nodeTestEnvFiles) {
		if n.has(file) && !slices.Contains(files, file) {
			files = append(files, file)
		}
	}
	return files
}

// addShim loads the shim, and gives it its settings.
func (n *nodeProject) addShim(env *nodeVariables, s servers, commands []nodeCommand) {
	env.add(nodeVariable{"NODE_OPTIONS", "--require ./" + expressShimFile, "The shim sends supertest's requests to lockcheck."})
	urls := "{urls}"
	if s.Redis && s.SQL != "" {
		urls += ",{data.urls}"
	}
	env.add(nodeVariable{"LOCKCHECK_SERVERS", urls, "The shim lets database drivers connect only to these servers."})

	files := n.testEnvFiles(commands)
	isLoadedByScript := slices.ContainsFunc(commands, func(c nodeCommand) bool { return slices.Contains(c.envFiles, ".env") })
	switch example := n.exampleEnvFile(); {
	case n.has(".env") && isLoadedByScript:
		files = append(files, ".env")
	case !n.has(".env") && example != "":
		files = append(files, example)
	}
	if files != nil {
		env.add(nodeVariable{"LOCKCHECK_ENV_FILES", nodeLiteral(strings.Join(files, ",")), "The shim takes all other variables from these files."})
	}
}

// noteHindrances names what the user should look at before the first test.
func (n *nodeProject) noteHindrances() {
	if n.has(".env") {
		n.note("The application may take further settings from your .env, and lockcheck repeats each request many times.\n" +
			"If .env has the keys of outside services, such as mail or payments, override them in the field env.")
	}
	if n.depends("express-rate-limit", "rate-limiter-flexible", "express-slow-down", "@nestjs/throttler") {
		n.note("The application has a rate limit. Turn it off for the test, because lockcheck repeats each request many times.")
	}
	if n.depends("bull", "bullmq", "bee-queue", "pg-boss", "graphile-worker") {
		n.note("The application has a job queue. If its worker is a process of its own, add that to lockcheck.yaml:\n" +
			"beside: {worker: node worker.js}")
	}
}
