package framework

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// This file finds the commands that create the tables.

var (
	nodeMigrates = regexp.MustCompile(`(?i)migrat|\bdb[ :]push|drizzle-kit push|schema:(sync|update)|(init|setup|sync|create)[:_-]?(db|database|tables|schema)|(db|database)[:/_-]?(init|setup|sync)`)
	nodeSeeds    = regexp.MustCompile(`(?i)seed`)
	// nodeOtherTask matches the tasks of a migration tool that do not bring an empty database up to date.
	nodeOtherTask = regexp.MustCompile(`(?i)(^|[ :_/-])(undo|rollback|revert|down|drop|redo|make|new|generate|gen|status|show|list|check|studio|unlock|watch|(db:|migrations?:|migrate[: ])create)($|[ :_.-])`)

	nodeMigrationPath = regexp.MustCompile(`(?i)(^|/)migrat\w*/`)

	nodeSchemaFiles = []string{"schema.sql", "init.sql", "*schema*.sql", "database.sql", "db.sql", "tables.sql", "create_tables.sql", "setup.sql"}
)

// preparesData reports whether a command, or the name of its script, tells of migrations or seeds.
func (c nodeCommand) preparesData() bool {
	both := c.script + " " + c.text()
	return nodeMigrates.MatchString(both) || nodeSeeds.MatchString(both)
}

// isSafeSetup reports whether a command prepares data, and can reach only lockcheck's database.
// That takes a program in Node, which loads the shim.
func (c nodeCommand) isSafeSetup() bool {
	runsInNode := slices.Contains(nodeMigrators, c.program()) || slices.Contains(nodeInterpreters, c.program())
	hasAddress := strings.Contains(c.text(), "://")
	isComplete := len(c.words) > 1 && !c.isPartial
	namesOtherTask := nodeOtherTask.MatchString(c.text()) || nodeOtherTask.MatchString(c.script)
	isOtherTask := namesOtherTask || slices.Contains(c.words, "create")
	isSetup := isComplete && c.preparesData() && !isOtherTask
	staysInProject := filepath.IsLocal(path.Clean(c.folder))
	isGuarded := runsInNode && !hasAddress && staysInProject
	return isSetup && isGuarded
}

func (c nodeCommand) seeds() bool { return nodeSeeds.MatchString(c.text()) }

// setupCommands returns the migration, and the seeds that the script of the tests loads.
func (n *nodeProject) setupCommands(s servers, tests nodeTests, env *nodeVariables) []nodeCommand {
	if s.SQL == "" {
		return nil
	}
	var migration, seeds []nodeCommand
	for _, c := range tests.others {
		switch {
		case !c.isSafeSetup():
		case c.seeds():
			seeds = append(seeds, c)
		default:
			migration = append(migration, c)
		}
	}
	if migration == nil || n.usesPrisma() {
		migration = n.migration(s)
	}
	setup := slices.Concat(migration, seeds)
	if slices.ContainsFunc(setup, func(c nodeCommand) bool { return c.program() == "node-pg-migrate" }) {
		env.add(nodeVariable{Name: "DATABASE_URL", Value: s.OfSQL("url")})
	}
	if migration == nil {
		n.note("Found no migration that takes its database from a variable. Unless your application or its tests\n" +
			"create the tables, add the command that does so to lockcheck.yaml, as the field setup.")
	}
	return setup
}

// migration returns the commands that create the tables, or nil.
func (n *nodeProject) migration(s servers) []nodeCommand {
	tool := func(line string) []nodeCommand { return []nodeCommand{{words: strings.Fields(line)}} }
	// The scripts for Prisma mostly run "migrate dev", which asks questions and writes files.
	switch {
	case n.usesPrisma() && n.sources("migration.sql") != nil:
		return tool("prisma migrate deploy")
	case n.usesPrisma():
		return tool("prisma db push")
	}
	if commands := n.migrationScript(); commands != nil {
		return commands
	}
	knexfiles := n.sources("knexfile.*")
	// A project may have a tool without using it, and create its tables when it starts.
	hasMigrations := n.filesWhere(func(f nodeFile) bool { return nodeMigrationPath.MatchString(f.path) }) != nil || n.has("migrations")
	switch {
	case n.depends("knex") && knexfiles != nil && hasMigrations:
		return []nodeCommand{{words: []string{"knex", "migrate:latest", "--knexfile", knexfiles[0]}}}
	case n.depends("sequelize-cli") && hasMigrations:
		return tool("sequelize-cli db:migrate")
	case n.depends("drizzle-kit") && n.sources("_journal.json") != nil:
		return tool("drizzle-kit migrate")
	case n.depends("drizzle-kit"):
		return tool("drizzle-kit push")
	case n.depends("node-pg-migrate") && hasMigrations:
		return tool("node-pg-migrate up")
	case n.depends("db-migrate") && hasMigrations:
		return tool("db-migrate up")
	}
	return n.schemaFile(s)
}

// migrationScript returns the migration from the likeliest script: one for tests, or else the one with the shortest name.
func (n *nodeProject) migrationScript() []nodeCommand {
	rank := func(script string) (rank int) {
		if !strings.Contains(script, "test") {
			rank += 100
		}
		if !strings.Contains(script, "migrat") {
			rank += 200
		}
		return rank + len(script)
	}
	scripts := slices.Sorted(maps.Keys(n.manifest.Scripts))
	slices.SortStableFunc(scripts, func(a, b string) int { return rank(a) - rank(b) })
	for _, script := range scripts {
		commands := slices.DeleteFunc(n.commandsOf(script), func(c nodeCommand) bool { return !c.isSafeSetup() || c.seeds() })
		if len(commands) > 0 && !nodeOtherTask.MatchString(script) {
			return commands
		}
	}
	return nil
}

// nodeSwitchesDatabase matches SQL that leaves the database in which it begins. With \connect, psql can even reach another server.
var nodeSwitchesDatabase = regexp.MustCompile(`(?im)^\s*(\\c(onnect)?|use|create\s+database)\s`)

// schemaFile returns the command that runs the project's file of SQL statements, or nil.
func (n *nodeProject) schemaFile(s servers) []nodeCommand {
	files := n.sources(nodeSchemaFiles...)
	if files == nil || nodeSwitchesDatabase.MatchString(n.text(files[0])) {
		return nil
	}
	file := nodeLiteral(shell.Quote("./" + path.Clean(files[0])))
	line := `psql -q -v ON_ERROR_STOP=1 "` + s.OfSQL("url") + `" -f ` + file
	if s.SQL != "postgres" {
		line = s.SQL + " --no-defaults -h " + s.OfSQL("host") + " -P " + s.OfSQL("port") + " -u " + s.OfSQL("user") +
			" --password=" + s.OfSQL("password") + " " + s.OfSQL("database") + " < " + file
	}
	n.note("Found no migration, so the field setup runs %s.", files[0])
	return []nodeCommand{{words: []string{s.SQL}, verbatim: line}}
}
