package framework

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file finds the servers of an application, and the variables that lead to them.

var (
	prismaDatasource = regexp.MustCompile(`(?s)\bdatasource(?:\s+\w+|\s*:)\s*\{.*?\}`)
	prismaProvider   = regexp.MustCompile(`provider\s*=\s*"(\w+)"`)
	prismaVariable   = regexp.MustCompile(`\b(?:url|directUrl)\s*[=:]\s*(?:env(?:<\w+>)?\(|process\.env[.[])\s*["']?(\w+)`)
	prismaFixedURL   = regexp.MustCompile(`\b(?:url|directUrl)\s*[=:]\s*["'\x60]`)
	// prismaFixedClient matches an address in the options of a client, which replaces that of the schema.
	prismaFixedClient = regexp.MustCompile(`\b(datasourceUrl|datasources\s*:\s*\{\s*\w+\s*:\s*\{\s*url)\s*:\s*["'\x60]\w+://`)
)

func (n *nodeProject) usesPrisma() bool { return n.depends("prisma", "@prisma/client") }

// prismaSources returns the blocks "datasource" of Prisma's schema and of prisma.config.ts, as one text.
func (n *nodeProject) prismaSources() string {
	var blocks []string
	for _, f := range n.code {
		if strings.HasSuffix(f.path, ".prisma") || strings.Contains(f.path, "prisma.config.") {
			blocks = append(blocks, prismaDatasource.FindString(f.text))
		}
	}
	return strings.Join(blocks, "\n")
}

// servers returns the servers for the project's drivers.
func (n *nodeProject) servers() (servers, error) {
	provider := ""
	if m := prismaProvider.FindStringSubmatch(n.prismaSources()); m != nil {
		provider = m[1]
	}
	hasPostgres := strings.HasPrefix(provider, "postgres") || n.depends("pg", "postgres", "pg-promise", "slonik")
	hasMySQL := provider == "mysql" || n.depends("mysql", "mysql2", "mariadb")
	hasMongo := provider == "mongodb" || n.depends("mongoose", "mongodb")
	hasSQLite := provider == "sqlite" || n.depends("sqlite3", "better-sqlite3", "@libsql/client")
	s := servers{Redis: n.depends("ioredis", "redis", "@redis/client", "iovalkey", "bull", "bullmq", "bee-queue", "@keyv/redis")}

	hints := strings.ToLower(provider + n.text(n.exampleEnvFile()))
	for _, file := range n.sources("*compose*.y*ml") {
		hints += n.text(file)
	}
	prefersMySQL := !strings.Contains(hints, "postgres") && (strings.Contains(hints, "mysql") || strings.Contains(hints, "mariadb"))
	const supported = "lockcheck reads and restores the data of PostgreSQL, MySQL, MariaDB and Redis"
	switch {
	case hasPostgres && !(hasMySQL && prefersMySQL):
		s.SQL = "postgres"
	case hasMySQL && (n.depends("mariadb") || strings.Contains(hints, "mariadb")):
		s.SQL = "mariadb"
	case hasMySQL:
		s.SQL = "mysql"
		n.note("The driver fits both MySQL and MariaDB. For MariaDB, replace mysql with mariadb in lockcheck.yaml.")
	case hasMongo:
		return s, errors.New("this application keeps its data in MongoDB, but " + supported + ". " +
			"To test it anyway, write lockcheck.yaml yourself, with the fields invariant and reset: see https://github.com/lockcheck/lockcheck/blob/main/docs/reference/services.md#databases-that-lockcheck-cannot-read")
	case hasSQLite:
		return s, errors.New("this application keeps its data in SQLite, but " + supported + ". " +
			"If it can also run on one of them, install that driver, and run lockcheck init express again")
	case !s.Redis || n.depends("sequelize", "knex", "typeorm", "drizzle-orm", "kysely", "prisma", "@prisma/client"):
		return s, errors.New("package.json has no driver for a database that lockcheck can use, such as pg or mysql2: " + supported)
	}
	if hasPostgres && hasMySQL {
		n.note("package.json has drivers for PostgreSQL and for MySQL. lockcheck.yaml starts %s.", s.SQL)
	}
	if hasMongo {
		n.note("The application also uses MongoDB, whose data lockcheck cannot read. The shim refuses each connection to it.")
	}
	if hasSQLite {
		n.note("package.json also has a driver for SQLite. If your settings for tests choose SQLite, let them use the variables of lockcheck.yaml.")
	}
	return s, nil
}

// nodeRole is what a variable says about a server.
type nodeRole struct {
	server string // sql, redis or smtp
	part   string // the name of a placeholder, such as url or host
}

var (
	// nodeStage matches the words of a name that only choose an environment or a replica.
	nodeStage = regexp.MustCompile(`^(TEST|TESTS|TESTING|E2E|CI|DEV|DEVELOPMENT|LOCAL|PROD|PRODUCTION|READ|WRITE|REPLICA|PRIMARY|MASTER|UNPOOLED)$`)

	nodeServerNames = []struct {
		server string
		name   *regexp.Regexp
	}{
		{"", regexp.MustCompile(`MONGO|DYNAMO|ELASTIC|INFLUX|SQLITE|SHADOW|SENTINEL|_REST_|_USE_|FIREBASE`)},
		{"redis", regexp.MustCompile(`REDIS|VALKEY`)},
		{"smtp", regexp.MustCompile(`SMTP|^E?MAIL(ER)?_(HOST|PORT)$`)},
		{"sql", regexp.MustCompile(`(^|_)(DB|DATABASE|PG|POSTGRES|POSTGRESQL|PSQL|MYSQL|MARIADB|SQL|TYPEORM|SEQUELIZE|RDS)(_|$|(HOST|PORT|USER|PASS|PASSWORD|DATABASE|NAME|URL|URI)$)|^CONNECTION_STRING$`)},
	}
	nodePartNames = []struct {
		part string
		name *regexp.Regexp
	}{
		{"url", regexp.MustCompile(`(URL|URI|DSN|CONN(ECTION)?_?STR(ING)?)$`)},
		{"host", regexp.MustCompile(`(HOST|HOSTNAME|SERVER)$`)},
		{"port", regexp.MustCompile(`PORT$`)},
		{"user", regexp.MustCompile(`USER(_?NAME)?$`)},
		{"password", regexp.MustCompile(`(PASS|PASSWORD|PASSWD|PWD|PW)$`)},
		{"database", regexp.MustCompile(`(DB|DATABASE|(DB|DATABASE|PG|POSTGRES|SQL)_?NAME)$`)},
	}
	nodeSchemes = map[string]string{"postgres": "sql", "postgresql": "sql", "mysql": "sql", "mariadb": "sql", "redis": "redis", "rediss": "redis"}

	// nodeDriverOption matches a variable that is given to a driver, whatever its name.
	nodeDriverOption = regexp.MustCompile(`\b(connectionString|database|user|username|password)\s*:\s*process\.env\.(\w+)`)
	nodeDriverParts  = map[string]string{"connectionString": "url", "database": "database", "user": "user", "username": "user", "password": "password"}
	// nodeImplicitPG matches a client of pg without options, which reads PGHOST and its like.
	nodeImplicitPG = regexp.MustCompile(`new (pg\.)?(Pool|Client)\(\s*\)`)
)

// nodeRoleOf returns the role that the name of a variable tells.
func nodeRoleOf(name string) (role nodeRole, found bool) {
	name = strings.Join(slices.DeleteFunc(strings.Split(name, "_"), nodeStage.MatchString), "_")
	for _, s := range nodeServerNames {
		if s.name.MatchString(name) {
			role.server = s.server
			break
		}
	}
	for _, p := range nodePartNames {
		if p.name.MatchString(name) {
			role.part = p.part
			break
		}
	}
	return role, role.server != "" && role.part != ""
}

// roles returns the variables that the project reads for its servers.
func (n *nodeProject) roles() map[string]nodeRole {
	roles := map[string]nodeRole{}
	for _, f := range n.code {
		options := nodeDriverOption.FindAllStringSubmatch(f.text, -1)
		hasDatabase := slices.ContainsFunc(options, func(m []string) bool { return m[1] == "database" })
		for _, m := range options {
			// A longer name, such as MAIL_USER, may belong to another service in the same file.
			isBare := !strings.Contains(m[2], "_")
			if m[1] == "connectionString" || hasDatabase && isBare {
				roles[m[2]] = nodeRole{"sql", nodeDriverParts[m[1]]}
			}
		}
	}
	read := n.variablesRead()
	if n.filesWhere(func(f nodeFile) bool { return nodeImplicitPG.MatchString(f.text) }) != nil && n.depends("pg") {
		read = append(read, "PGHOST", "PGPORT", "PGUSER", "PGPASSWORD", "PGDATABASE")
	}
	for _, name := range read {
		if role, found := nodeRoleOf(name); found {
			roles[name] = role
		}
	}
	for _, file := range n.envFiles() {
		for _, v := range n.envFile(file) {
			scheme, _, isURL := strings.Cut(v.Value, "://")
			isServerURL := isURL && nodeSchemes[scheme] != ""
			isShadow := strings.Contains(v.Name, "SHADOW") // Prisma's scratch database must not be the main one
			if isServerURL && !isShadow && slices.Contains(read, v.Name) {
				roles[v.Name] = nodeRole{nodeSchemes[scheme], "url"}
			}
		}
	}
	for _, m := range prismaVariable.FindAllStringSubmatch(n.prismaSources(), -1) {
		roles[m[1]] = nodeRole{"sql", "url"}
	}
	return roles
}

// serverVariables returns the variables that lead the application to lockcheck's servers.
func (n *nodeProject) serverVariables(s servers) (*nodeVariables, error) {
	roles := n.roles()
	names := slices.Sorted(maps.Keys(roles))
	env := &nodeVariables{}
	for _, server := range []string{"sql", "redis", "smtp"} {
		for _, name := range names {
			if value, exists := roles[name].value(s); exists && roles[name].server == server {
				env.add(nodeVariable{Name: name, Value: value})
			}
		}
	}
	has := func(server string, parts ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			return roles[name].server == server && slices.Contains(parts, roles[name].part)
		})
	}
	hasDatabase := has("sql", "url", "database", "password") && !prismaFixedURL.MatchString(n.prismaSources())
	if s.SQL != "" && !hasDatabase {
		return nil, errors.New("nothing was written, because the application reads no variable for its database, so a test would reach your own. " +
			"Let the application, its migration and its tests take the address from process.env.DATABASE_URL, and run lockcheck init express again")
	}
	if files := n.filesWhere(func(f nodeFile) bool { return prismaFixedClient.MatchString(f.text) }); files != nil {
		return nil, fmt.Errorf("nothing was written, because a Prisma client has a fixed address in %s, so a test would reach your own database. "+
			"Let that client take its address from a variable, and run lockcheck init express again", nodeFileList(files))
	}
	parts := []string{"host", "port", "user", "password"}
	lacksPart := slices.ContainsFunc(parts, func(part string) bool { return !has("sql", part) })
	if s.SQL == "postgres" && has("sql", "database") && lacksPart {
		for _, part := range parts {
			env.add(nodeVariable{"PG" + strings.ToUpper(part), s.OfSQL(part), "The driver takes these where the application gives it none."})
		}
	}
	if s.Redis && !has("redis", "url", "port") {
		n.note("Found no variable for the port or the URL of Redis. The shim leads each connection to lockcheck's Redis instead.")
	}
	return env, n.checkOverrides(*env)
}

// value returns the text for a variable with that role, unless the test has no such server.
func (r nodeRole) value(s servers) (_ string, exists bool) {
	switch {
	case r.server == "sql":
		return s.OfSQL(r.part), s.SQL != ""
	case r.server == "redis" && r.part == "database":
		return "0", s.Redis
	case r.server == "redis":
		return "{" + r.part + "}", s.Redis
	}
	return "{smtp." + r.part + "}", slices.Contains([]string{"url", "host", "port"}, r.part)
}

var nodeDotenvOverrides = regexp.MustCompile(`(?s)\bdotenv.*\boverride\s*:\s*true`)

// checkOverrides looks for code that replaces the variables of the servers with the team's own addresses.
func (n *nodeProject) checkOverrides(env nodeVariables) error {
	files := n.filesWhere(func(f nodeFile) bool {
		setsServer := slices.ContainsFunc(f.assignments(), func(v nodeVariable) bool { return env.has(v.Name) })
		return setsServer || nodeDotenvOverrides.MatchString(f.text)
	})
	if files == nil {
		return nil
	}
	advice := fmt.Sprintf("The variables for your servers are overwritten in %s.\n"+
		"Let a value from the environment win there: assign with ??=, and load .env files without override.", nodeFileList(files))
	if n.usesPrisma() { // its engine opens connections that the shim does not see
		return errors.New("nothing was written, because a test would reach your own database. " + advice + " Then run lockcheck init express again")
	}
	n.note("%s\nUntil then, the shim keeps the drivers away from your servers, but their logins may fail.", advice)
	return nil
}
