package framework

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// This file finds the commands that run the tests.

// nodeTests are the commands of a script that runs tests.
type nodeTests struct {
	runners []nodeCommand
	others  []nodeCommand // such as a migration, a linter or docker compose
}

// nodeRunner says how a test runner runs one file at a time, to its end, and without coverage.
// A threshold for coverage would fail, because the routes run in another process.
// The time limits are long, because lockcheck saves the data before each request.
type nodeRunner struct {
	added   []string
	dropped *regexp.Regexp // the whole name of an option
}

var (
	nodeRunnerOptions = map[string]nodeRunner{
		"jest": {[]string{"--runInBand", "--forceExit", "--coverage=false", "--testTimeout=30000"},
			regexp.MustCompile(`^(-i|-w|--(runInBand|forceExit|maxWorkers|max-workers|testTimeout|watch|watchAll|(no-)?coverage|collect-?[cC]overage))$`)},
		"mocha": {[]string{"--no-parallel", "--exit", "--timeout=30000"},
			regexp.MustCompile(`^(-[pjtw]|--(parallel|jobs|exit|timeouts?|watch))$`)},
		"vitest": {[]string{"run", "--no-file-parallelism", "--coverage.enabled=false", "--testTimeout=30000"},
			regexp.MustCompile(`^(run|watch|dev|-w|--(run|watch|ui|coverage(\..*)?|testTimeout|(no-)?file-?[pP]arallelism))$`)},
		"--test": {[]string{"--test-concurrency=1"},
			regexp.MustCompile(`^--(watch|test-concurrency|experimental-test-coverage|test-coverage-.*)$`)},
	}
	nodeOptionValue = regexp.MustCompile(`^(\d+(%|m?s)?|true|false)$`)

	nodeSupertest = regexp.MustCompile(`["']supertest["']`)
	// nodeTargetURL matches a URL that supertest gets in place of an application, and captures its host.
	nodeTargetURL = regexp.MustCompile(`(?:["']supertest["']\)|\b(?:request|supertest|agent))\(\s*["'\x60]https?://([\w.-]+)`)
	// nodeInProcess matches what changes the application only inside the process of the tests.
	nodeInProcess = regexp.MustCompile(`\b(jest|vi)\.(mock|doMock|unstable_mockModule|spyOn|useFakeTimers)\(|\bsinon\.|\bnock\(|\bmock\.(method|module|timers)\b|\.override(Provider|Guard)\(|\bexpress\(\)|["'](proxyquire|pg-mem|ioredis-mock|testcontainers|@testcontainers/\w+)["']`)
)

// aimsElsewhere reports whether a file lets supertest send requests to another machine.
func (f nodeFile) aimsElsewhere() bool {
	isRemote := func(match []string) bool { return match[1] != "localhost" && match[1] != "127.0.0.1" }
	return nodeSupertest.MatchString(f.text) && slices.ContainsFunc(nodeTargetURL.FindAllStringSubmatch(f.text, -1), isRemote)
}

// testScripts returns the names that the script of the tests may have, the best first.
// users has the files that use supertest. remote has those that send their requests to another host.
func testScripts(users, remote []string) []string {
	var specific []string
	general := []string{"test", "tests", "test:ci"}
	for _, kind := range []string{"e2e", "integration", "int", "api", "functional"} {
		inPath := regexp.MustCompile(`(^|[/._-])` + kind + `[/._-]`)
		if slices.ContainsFunc(remote, inPath.MatchString) {
			continue
		}
		if slices.ContainsFunc(users, inPath.MatchString) {
			specific = append(specific, "test:"+kind, "test-"+kind, kind)
		}
		general = append(general, "test:"+kind)
	}
	return slices.Concat(specific, general)
}

// testCommands returns the commands of the script that runs the tests with supertest.
func (n *nodeProject) testCommands() (nodeTests, error) {
	users := n.filesWhere(func(f nodeFile) bool { return nodeSupertest.MatchString(f.text) })
	remote := n.filesWhere(nodeFile.aimsElsewhere)
	if remote != nil {
		if len(remote) == len(users) {
			return nodeTests{}, fmt.Errorf("nothing was written, because all tests with supertest aim at another host: %s. "+
				"Let them take their address from process.env.BASE_URL, and run lockcheck init express again", nodeFileList(remote))
		}
		n.note("These tests aim at another host, and the shim refuses their requests: %s.\n"+
			"If the field tests runs them, leave them out there.", nodeFileList(remote))
	}
	for _, script := range testScripts(users, remote) {
		tests := n.testsOf(script)
		if tests.runners == nil {
			continue
		}
		if reflect.DeepEqual(tests.runners, n.testsOf("test").runners) { // "test" calls that script, and may prepare its data
			script = "test"
			tests = n.testsOf(script)
		}
		n.noteTestScript(script, tests)
		n.noteTestFiles(users)
		return tests, nil
	}
	for _, runner := range []string{"jest", "vitest", "mocha"} {
		if n.depends(runner) {
			n.note("No script in package.json names a test runner, so lockcheck.yaml runs %s without arguments. Check the field tests.", runner)
			c, _ := nodeCommand{words: []string{runner}}.asSerialTests()
			n.noteTestFiles(users)
			return nodeTests{runners: []nodeCommand{c}}, nil
		}
	}
	return nodeTests{}, errors.New(`found no script in package.json that runs tests with Jest, Mocha, Vitest or node --test: add one as "test", and run lockcheck init express again. ` +
		`Without tests, run lockcheck init service, and name the requests yourself`)
}

func (n *nodeProject) testsOf(script string) (tests nodeTests) {
	for _, c := range n.commandsOf(script) {
		if serial, isRunner := c.asSerialTests(); isRunner {
			tests.runners = append(tests.runners, serial)
		} else {
			tests.others = append(tests.others, c)
		}
	}
	return tests
}

// runnerAt returns the place of the word that names the test runner, and that name. The place is -1 if there is none.
func (c nodeCommand) runnerAt() (int, string) {
	if !slices.Contains(nodeInterpreters, c.program()) && !slices.Contains(nodeRunners, c.program()) {
		return -1, ""
	}
	for i, word := range c.words {
		if name := nodeProgramName(word); name == "--test" || slices.Contains(nodeRunners, name) {
			return i, strings.TrimPrefix(strings.TrimPrefix(name, "_"), "ts-")
		}
	}
	return -1, ""
}

// asSerialTests returns the command with the options of [nodeRunner], if it runs tests.
func (c nodeCommand) asSerialTests() (_ nodeCommand, isRunner bool) {
	at, name := c.runnerAt()
	runner, isKnown := nodeRunnerOptions[name]
	if !isKnown {
		return c, at >= 0
	}
	var words []string
	followsDropped := false
	for i, word := range c.words {
		option, _, _ := strings.Cut(word, "=")
		isDropped := runner.dropped.MatchString(option)
		isItsValue := followsDropped && nodeOptionValue.MatchString(word)
		if !isDropped && !isItsValue {
			words = append(words, word)
		}
		if i == at {
			words = append(words, runner.added...)
		}
		followsDropped = isDropped
	}
	c.words = words
	return c, true
}

// noteTestScript says which script was chosen, and what its commands may lack.
func (n *nodeProject) noteTestScript(script string, tests nodeTests) {
	n.note("The tests are those of the script %q in package.json.", script)
	for _, c := range tests.runners {
		if _, name := c.runnerAt(); nodeRunnerOptions[name].added == nil {
			n.note("In the field tests, add the option that lets %s run one file at a time.", name)
		}
		if c.isPartial {
			n.note("The script %q has an argument with $, which is left out. Check the field tests.", c.script)
		}
	}
}

// noteTestFiles says what may keep the tests from working. users are the files with supertest.
func (n *nodeProject) noteTestFiles(users []string) {
	if users == nil {
		n.note("No test uses supertest. Your tests must send their requests to the address in the variable BASE_URL.")
	}
	altering := n.filesWhere(func(f nodeFile) bool {
		return f.isTest() && slices.Contains(users, f.path) && nodeInProcess.MatchString(f.text)
	})
	if altering != nil {
		n.note("Mocks, or an application of their own, are in these tests: %s.\n"+
			"The requests go to a replica without them. If such a test fails, leave it out in the field tests.", nodeFileList(altering))
	}
}

// nodeFileList names the first few files.
func nodeFileList(files []string) string {
	const most = 5
	if len(files) > most {
		return strings.Join(files[:most], ", ") + " and others"
	}
	return strings.Join(files, ", ")
}
