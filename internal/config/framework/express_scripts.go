package framework

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// This file reads the scripts of package.json. They do not run as they are, because they often
// start containers, watch files, or name the team's own database.

// nodeCommand is a simple command of a script, without wrappers such as cross-env, npx and nyc.
type nodeCommand struct {
	script    string // the name of the script that has it
	words     []string
	patterns  []string // those words that the shell expands to files
	variables []nodeVariable
	envFiles  []string // those that a wrapper or Node loads
	folder    string   // into which an earlier "cd" has gone, from the project's folder; "" for that one
	isPartial bool     // a word is left out, because only a run of the script could show it
	verbatim  string   // replaces the words in a command that init has made up, and may have placeholders
}

var (
	nodeMigrators = []string{"knex", "sequelize", "sequelize-cli", "prisma", "typeorm", "typeorm-ts-node-commonjs", "typeorm-ts-node-esm",
		"drizzle-kit", "node-pg-migrate", "db-migrate", "mikro-orm", "kysely", "postgrator", "graphile-migrate"}
	nodeInterpreters = []string{"node", "tsx", "ts-node", "ts-node-esm", "babel-node"}
	nodeSupervisors  = []string{"nodemon", "node-dev", "ts-node-dev", "tsnd", "pm2", "pm2-runtime", "pm2-dev", "forever", "supervisor"}
	nodeRunners      = []string{"jest", "mocha", "_mocha", "vitest", "ava", "tap", "tape", "jasmine", "ts-mocha"}
	nodePrograms     = slices.Concat(nodeMigrators, nodeInterpreters, nodeSupervisors, nodeRunners)

	nodeManagers   = []string{"npm", "yarn", "pnpm", "bun"}
	nodeSequencers = []string{"run-s", "run-p", "npm-run-all"}

	nodeAssignment  = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)=(.*)`)
	nodeEnvFileWord = regexp.MustCompile(`^(?:--env-file(?:-if-exists)?=)?((?:[\w./-]*/)?[\w-]*\.env(?:\.[\w.-]+)?)$`)
	nodeFilePattern = regexp.MustCompile(`^[\w./@-]*\*[\w./@*-]*$`)
)

// nodeProgramName returns "jest" for jest, node_modules/.bin/jest and node_modules/jest/bin/jest.js.
func nodeProgramName(word string) string {
	if !strings.Contains(word, "node_modules/") {
		return word
	}
	return strings.TrimSuffix(path.Base(word), path.Ext(word))
}

func (c nodeCommand) program() string { return nodeProgramName(c.words[0]) }

func (c nodeCommand) text() string { return strings.Join(c.words, " ") }

func (c nodeCommand) variable(name string) string {
	if i := slices.IndexFunc(c.variables, func(v nodeVariable) bool { return v.Name == name }); i >= 0 {
		return c.variables[i].Value
	}
	return ""
}

// commandsOf returns the commands that "npm run" would run for a script, with those of its hook "pre".
func (n *nodeProject) commandsOf(script string) []nodeCommand {
	return n.expandScript(script, nil, nodeCommand{})
}

// expandScript returns the commands of a script. callers are the scripts that lead to it, and call is the last one's command.
func (n *nodeProject) expandScript(script string, callers []string, call nodeCommand) (commands []nodeCommand) {
	text := string(n.manifest.Scripts[script])
	if text == "" || slices.Contains(callers, script) {
		return nil
	}
	callers = append(slices.Clone(callers), script)
	commands = n.expandScript("pre"+script, callers, nodeCommand{})
	inherited := nodeCommand{script: script, variables: call.variables, envFiles: call.envFiles}
	var own []nodeCommand
	for _, written := range shell.Commands(text) {
		c := parseNodeCommand(written, text, inherited)
		switch {
		case written.Substituted:
		case len(c.words) == 0: // such as "export NODE_ENV=test"
			inherited = c
		case c.words[0] == "cd" && len(c.words) == 2:
			inherited.folder = path.Join(inherited.folder, c.words[1])
		default:
			own = append(own, c)
		}
	}
	if len(own) > 0 { // npm appends the caller's arguments to the script
		last := &own[len(own)-1]
		last.words = slices.Concat(last.words, call.words)
	}
	for _, c := range own {
		commands = append(commands, n.expandCall(c, callers)...)
	}
	return commands
}

// expandCall returns the commands of the scripts that a command runs, or else that command.
func (n *nodeProject) expandCall(c nodeCommand, callers []string) (commands []nodeCommand) {
	arguments := slices.DeleteFunc(slices.Clone(c.words[1:]), func(word string) bool {
		return slices.Contains([]string{"run", "run-script", "exec", "--", "-s", "--silent"}, word)
	})
	switch {
	case slices.Contains(nodeSequencers, c.program()):
		c.words = nil
		for _, script := range arguments {
			commands = append(commands, n.expandScript(script, callers, c)...)
		}
		return commands
	case !slices.Contains(nodeManagers, c.program()) || len(arguments) == 0:
		return []nodeCommand{c}
	case n.manifest.Scripts[arguments[0]] == "": // yarn and pnpm also run the programs of packages
		c.words = arguments
		return []nodeCommand{c}
	}
	c.words = arguments[1:]
	return n.expandScript(arguments[0], callers, c)
}

// parseNodeCommand takes all words before the first known program for wrappers. script is the text around the command.
func parseNodeCommand(written shell.Command, script string, inherited nodeCommand) nodeCommand {
	c := inherited
	var words []string
	for _, w := range written.Words {
		words = append(words, w.Expand(map[string]string{"NODE_OPTIONS": ""}))
	}
	start := slices.IndexFunc(words, func(word string) bool {
		return slices.Contains(slices.Concat(nodePrograms, nodeManagers, nodeSequencers, []string{"echo"}), nodeProgramName(word))
	})
	for i, word := range words {
		assignment := nodeAssignment.FindStringSubmatch(word)
		envFile := nodeEnvFileWord.FindStringSubmatch(word)
		isWrapper := i < start
		isPrefix := isWrapper || len(c.words) == 0
		isSetting := assignment != nil || word == "export" || word == "set"
		isUnknown := strings.Contains(word, shell.Unknown)
		switch {
		case isPrefix && assignment != nil && !isUnknown:
			if assignment[1] == "DOTENV_CONFIG_PATH" {
				c.envFiles = append(slices.Clone(c.envFiles), path.Clean(assignment[2]))
			}
			c.variables = append([]nodeVariable{{Name: assignment[1], Value: strings.TrimSpace(assignment[2])}}, c.variables...)
		case envFile != nil && (isWrapper || strings.HasPrefix(word, "--env-file=")):
			c.envFiles = append(slices.Clone(c.envFiles), path.Clean(envFile[1]))
		case isWrapper && slices.Contains([]string{"dotenv", "dotenvx", "env-cmd"}, word):
			c.envFiles = append(slices.Clone(c.envFiles), ".env")
		case isWrapper, isPrefix && isSetting:
		case isUnknown:
			c.isPartial = true
		default:
			c.words = append(c.words, word)
			if nodeFilePattern.MatchString(word) && strings.Contains(script, " "+word) {
				c.patterns = append(c.patterns, word)
			}
		}
	}
	return c
}

// nodeScript returns the shell script that runs some commands, each after the assignments in prefix.
func nodeScript(prefix string, commands []nodeCommand) string {
	var lines []string
	for _, c := range commands {
		lines = append(lines, cmp.Or(c.verbatim, c.inFolder(prefix+c.line())))
	}
	return strings.Join(lines, " && ")
}

// inFolder returns a script that runs line in the folder of the command. Node must find the shim from there.
func (c nodeCommand) inFolder(line string) string {
	if path.Clean(c.folder) == "." {
		return line
	}
	wayBack := strings.Repeat("../", strings.Count(c.folder, "/")+1)
	return fmt.Sprintf("(cd %s && NODE_OPTIONS='--require %s' && %s)", nodeLiteral(shell.Quote(c.folder)), wayBack+expressShimFile, line)
}

var nodeInDoubleQuotes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`")

func (c nodeCommand) line() string {
	var words []string
	if options := c.variable("NODE_OPTIONS"); options != "" {
		words = append(words, `NODE_OPTIONS="$NODE_OPTIONS `+nodeInDoubleQuotes.Replace(options)+`"`)
	}
	if folders := c.variable("NODE_PATH"); folders != "" { // it may be src here, and dist for the server
		words = append(words, "NODE_PATH="+shell.Quote(folders))
	}
	if c.words[0] != "node" && !strings.Contains(c.words[0], "/") {
		words = append(words, "npx --no-install")
	}
	for _, word := range c.words {
		if !slices.Contains(c.patterns, word) {
			word = shell.Quote(word)
		}
		words = append(words, word)
	}
	return nodeLiteral(strings.Join(words, " "))
}
