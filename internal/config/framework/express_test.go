package framework

import (
	"bytes"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"go.yaml.in/yaml/v3"
)

func TestTheExpressExampleHasWhatInitWrites(t *testing.T) {
	const dir = "../../../examples/express"
	p, problems := Open(dir)
	if problems != nil || !usesExpress(p) {
		t.Fatalf("the example is not recognised: %v", problems)
	}
	s, err := expressStarter(p)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.Files {
		if kept, _ := os.ReadFile(filepath.Join(dir, f.Path)); !bytes.Equal(kept, f.Text) {
			t.Errorf("remove %s from %s, and run lockcheck init express there", f.Path, dir)
		}
	}
}

// expressCase is a project that differs from a plain one with pg and Jest.
type expressCase struct {
	name     string
	packages string            // replace pg; express is always there
	scripts  string            // JSON fields that replace or add to start and test
	files    map[string]string // replace or add to the plain project's
	want     []string          // lines or parts of "FIELD=VALUE", "env.NAME=VALUE", the notes and the error
	not      []string
}

func (c expressCase) project() fs.FS {
	packages := `"express": "1"`
	if c.packages == "" {
		c.packages = "pg"
	}
	for name := range strings.FieldsSeq(c.packages) {
		packages += ", " + quote(name) + `: "1"`
	}
	scripts := strings.TrimSuffix(`"start": "node server.js", "test": "jest", `+c.scripts, ", ")
	texts := map[string]string{
		"package.json":     `{"dependencies": {` + packages + `}, "scripts": {` + scripts + `}}`,
		"server.js":        "app.listen(process.env.PORT || 3000)",
		"db.js":            "connect(process.env.DATABASE_URL)",
		"test/app.test.js": "const request = require('supertest')",
	}
	maps.Copy(texts, c.files)
	files := fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

// outcome returns the fields as YAML reads them, one on each line, and the notes; or else the error.
func (c expressCase) outcome(t *testing.T) string {
	s, err := expressStarter(Project{Files: c.project()})
	if err != nil {
		return "error: " + err.Error()
	}
	var file struct {
		Name, Backend, Data, Build, Setup, Tests string
		Program                                  []string
		Confine                                  bool
		Env                                      map[string]string
	}
	decoder := yaml.NewDecoder(bytes.NewReader(s.Files[0].Text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&file); err != nil {
		t.Fatalf("%v in:\n%s", err, s.Files[0].Text)
	}
	lines := []string{"backend=" + file.Backend, "data=" + file.Data, "build=" + file.Build, "setup=" + file.Setup,
		"program=" + strings.Join(file.Program, " "), "tests=" + file.Tests}
	for _, name := range slices.Sorted(maps.Keys(file.Env)) {
		lines = append(lines, "env."+name+"="+file.Env[name])
	}
	return strings.Join(slices.Concat(lines, s.Notes), "\n") + "\n"
}

func tryExpressCases(t *testing.T, cases []expressCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got := c.outcome(t)
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("lacks %q", want)
				}
			}
			for _, not := range c.not {
				if strings.Contains(got, not) {
					t.Errorf("has %q", not)
				}
			}
			if t.Failed() {
				t.Log(got)
			}
		})
	}
}

type expressFiles = map[string]string

func TestExpressGetsItsServers(t *testing.T) {
	const prisma = "datasource db {\n provider = \"mysql\"\n url = env(\"MAIN\")\n directUrl = env(\"DIRECT\")\n shadowDatabaseUrl = env(\"SHADOW_DATABASE_URL\")\n}"
	tryExpressCases(t, []expressCase{
		{name: "plain", want: []string{"backend=postgres\ndata=\n", "env.DATABASE_URL={url}\n", "env.PORT={port1}\n", "env.NODE_ENV=test\n", "env.LOCKCHECK_SERVERS={urls}\n"}},
		{name: "destructured, with Redis", packages: "pg ioredis",
			files: expressFiles{"db.js": "const {\n DB_HOST, DB_PORT, DB_USER,\n DB_PASS, DB_NAME, DB_NAME_TEST, DB_POOL_MAX, REDIS_HOST, REDIS_PORT, REDIS_DB } = process.env"},
			want: []string{"backend=redis\ndata=postgres", "DB_HOST={data.host}", "DB_PORT={data.port}", "DB_USER={data.user}", "DB_PASS={data.password}",
				"DB_NAME={data.database}", "DB_NAME_TEST={data.database}", "REDIS_HOST={host}", "REDIS_PORT={port}", "REDIS_DB=0", "{urls},{data.urls}"},
			not: []string{"DB_POOL_MAX"}},
		{name: "schemas", packages: "mysql2 redis", files: expressFiles{
			"db.js":        "z.object({ TEST_DATABASE_URL: z.string(), APP_PORT: z.coerce.number() }).parse(process.env)",
			"config.ts":    "cleanEnv(process.env, { MYSQL_DATABASE: str() }); Joi.object({ REDIS_URI: Joi.string() }); config.get<string>('SMTP_HOST')",
			"compose.yaml": "image: mariadb:11"},
			want: []string{"data=mariadb", "TEST_DATABASE_URL={data.url}", "APP_PORT={port1}", "MYSQL_DATABASE={data.database}", "REDIS_URI={url}", "SMTP_HOST={smtp.host}"}},
		{name: "a name that only its example explains", files: expressFiles{"db.js": "connect(env.STORE)", ".env.example": "STORE=postgresql://localhost/shop"},
			want: []string{"env.STORE={url}", "LOCKCHECK_ENV_FILES=.env.example\n"}},
		{name: "names that only the driver explains", files: expressFiles{"db.js": "new Pool({user: process.env.USER, database: process.env.NAME}); mail({user: process.env.MAIL_USER})"},
			want: []string{"env.USER={user}", "env.NAME={database}"}, not: []string{"MAIL_USER"}},
		{name: "pg's own variables", files: expressFiles{"db.js": "new Pool()"}, want: []string{"PGHOST={host}", "PGPASSWORD={password}"}},
		{name: "only the name of the database", files: expressFiles{"db.js": "new Pool(config); process.env.PGDATABASE"}, want: []string{"PGDATABASE={database}", "PGUSER={user}"}},
		{name: "an ORM without a driver", packages: "sequelize redis", want: []string{"error: package.json has no driver"}},
		{name: "Prisma", packages: "@prisma/client", scripts: `"migrate": "prisma migrate dev"`,
			files: expressFiles{"db.js": "", "prisma/schema.prisma": prisma, "prisma/migrations/1/migration.sql": ""},
			want:  []string{"backend=mysql", "env.MAIN={url}", "env.DIRECT={url}", "prisma generate", "prisma migrate deploy\n"}, not: []string{"SHADOW"}},
		{name: "Prisma with a fixed address", packages: "prisma", files: expressFiles{"schema.prisma": "datasource db {\n provider = \"postgresql\"\n url = \"postgres://u:hunter2@db/shop\"\n}"},
			want: []string{"error: nothing was written"}, not: []string{"hunter2"}},
		{name: "Prisma with overwritten variables", packages: "prisma", files: expressFiles{"schema.prisma": prisma, "env.js": "dotenv.config({ override: true })"},
			want: []string{"error: nothing was written", "env.js"}},
		{name: "overwritten variables", files: expressFiles{"jest.setup.js": "process.env.DATABASE_URL = 'postgres://u:hunter2@db/shop'"},
			want: []string{"overwritten in jest.setup.js", "env.DATABASE_URL={url}"}, not: []string{"hunter2"}},
		{name: "a fixed address", scripts: `"migrate": "knex migrate:latest"`,
			files: expressFiles{"db.js": "// process.env.DATABASE_URL\nconst DB_NAME = 'shop'; connect(process.env.DB_HOST, DB_NAME)", ".env.example": "DATABASE_URL=postgres://db"},
			want:  []string{"error: nothing was written", "process.env.DATABASE_URL"}},
		{name: "Redis at a fixed address", packages: "pg ioredis", want: []string{"no variable for the port or the URL of Redis"}},
		{name: "only Redis", packages: "ioredis", files: expressFiles{"db.js": "process.env.REDIS_URL"}, want: []string{"backend=redis\ndata=\n", "setup=\n"}},
		{name: "MongoDB", packages: "mongoose ioredis", want: []string{"error: this application keeps its data in MongoDB"}},
		{name: "SQLite", packages: "knex better-sqlite3", want: []string{"error: this application keeps its data in SQLite"}},
		{name: "no driver", packages: "cors", want: []string{"error: package.json has no driver"}},
		{name: "a workspace", files: expressFiles{"package.json": `{"workspaces": ["api"]}`}, want: []string{"error:", "its own package.json"}},
	})
}

func TestExpressGetsItsSettings(t *testing.T) {
	tryExpressCases(t, []expressCase{
		{name: "secrets stay in .env", scripts: `"start": "node --env-file=.env server.js"`, files: expressFiles{
			".env":   "DATABASE_URL=postgres://u:hunter2@db/shop\nJWT_SECRET=hunter2\nSTRIPE_SECRET_KEY=hunter2\nDB_SSL=true",
			"app.js": "use(process.env.JWT_SECRET, process.env.STRIPE_SECRET_KEY, process.env.DB_SSL, process.env.RATE_LIMIT_MAX)"},
			want: []string{"JWT_SECRET=made-up", "DB_SSL=false", "RATE_LIMIT_MAX=1000000", "LOCKCHECK_ENV_FILES=.env\n", "program=node server.js\n", "keys of outside services"},
			not:  []string{"hunter2", "STRIPE"}},
		{name: "the tests have a file", scripts: `"test": "dotenv -e config/test.env -- jest"`,
			files: expressFiles{"config/test.env": "JWT_SECRET=hunter2", ".env.sample": "", "app.js": "process.env.JWT_SECRET"},
			want:  []string{"LOCKCHECK_ENV_FILES=config/test.env,.env.sample\n"}, not: []string{"JWT_SECRET"}},
		{name: "the tests set values", scripts: `"test": "cross-env TZ=UTC NODE_ENV=testing DB_NAME=own jest"`, files: expressFiles{
			"test/setup.js":    "process.env.JWT_SECRET = \"a{b}\";\nprocess.env.LEVEL ||= 'off'\nprocess.env.PORT = '4000'",
			"test/a.test.js":   "process.env.FEATURE = 'on'",
			"vitest.config.ts": "test: { env: { REGION: 'eu' } }"},
			want: []string{`JWT_SECRET=a\{b}`, "LEVEL=off", "TZ=UTC", "REGION=eu", "NODE_ENV=testing", "env.PORT={port1}"}, not: []string{"FEATURE", "own"}},
		{name: "no server in tests", files: expressFiles{"server.js": "if (process.env.NODE_ENV !== 'test') {\n\n  app.listen(process.env.PORT)\n}"},
			want: []string{"env.NODE_ENV=development", "NODE_ENV=test npx"}},
		{name: "no log in tests", files: expressFiles{"server.js": "if (process.env.NODE_ENV !== 'test') {\n  app.use(log)\n}\napp.listen(process.env.PORT)"},
			want: []string{"env.NODE_ENV=test"}},
		{name: "folders of modules", scripts: `"start": "NODE_PATH=dist node server.js", "test": "NODE_PATH=src mocha"`, want: []string{"env.NODE_PATH=dist", "NODE_PATH=src npx"}},
		{name: "a fixed port", files: expressFiles{"server.js": "app.listen(3000)"}, want: []string{"env.LOCKCHECK_PORT={port1}", "tests=npx"}},
		{name: "a port without a default", scripts: `"migrate": "node migrate.js"`, files: expressFiles{"server.js": "app.listen(demand(env.PORT))"},
			want: []string{"setup=PORT={base.port} node migrate.js"}},
	})
}

func TestExpressStartsInNodeItself(t *testing.T) {
	var cases []expressCase
	for _, c := range []struct{ packages, scripts, want string }{
		{"", `"start": "NODE_ENV=production node -r dotenv/config ./bin/www"`, "node -r dotenv/config bin/www"},
		{"", `"start": "npm run migrate && nodemon --watch db.js --inspect --exec node server"`, "node server.js"},
		{"", `"start": "node --watch server.js | pino-pretty"`, "node server.js"},
		{"", `"start": "pm2 start ecosystem.config.js --no-daemon"`, "node bin/www"},
		{"", `"start": "nodemon server.js --exec babel-node"`, "node --require @babel/register server.js"},
		{"", `"start": "docker compose up", "dev": "yarn serve:api", "serve:api": "node server.js"`, "node server.js"},
		{"", `"start": "sh start.sh"`, "node server.js"},
		{"pg tsx", `"start": "tsx watch src/main.ts"`, "node --import tsx src/main.ts"},
		{"pg ts-node", `"start": "nodemon"`, "node --require ts-node/register/transpile-only -r tsconfig-paths/register src/main.ts"},
		{"pg tsx ts-node-dev", `"start": "ts-node-dev --respawn src/main.ts"`, "node --require ts-node/register/transpile-only src/main.ts"},
		{"pg tsx", `"start": "node dist/main.js", "dev": "tsx src/main.ts"`, "node --import tsx src/main.ts"},
		{"pg @nestjs/cli", `"start": "nest start", "start:prod": "node dist/main"`, "node --enable-source-maps dist/main"},
	} {
		cases = append(cases, expressCase{name: c.scripts, packages: c.packages, scripts: c.scripts, want: []string{"program=" + c.want + "\n"},
			files: expressFiles{"bin/www": "", "src/main.ts": "", "ecosystem.config.js": "module.exports = {apps: [{script: './bin/www'}]}",
				"nodemon.json": `{"exec": "ts-node -r tsconfig-paths/register src/main.ts"}`}})
	}
	withMaps := expressFiles{"tsconfig.json": `{"compilerOptions": {"sourceMap": true}}`, "src/main.ts": ""}
	tryExpressCases(t, append(cases,
		expressCase{name: "a build with source maps", scripts: `"build": "tsc", "start": "node dist/main.js", "dev": "tsx src/main.ts"`, files: withMaps,
			want: []string{"build=npm run build\n", "program=node --enable-source-maps dist/main.js\n"}},
		expressCase{name: "a build that migrates", scripts: `"build": "tsc && knex migrate:latest", "start": "node dist/main.js"`, files: withMaps,
			want: []string{"build=npx --no-install tsc\n", "also migrates"}},
		expressCase{name: "no server", scripts: `"start": "sh start.sh"`, files: expressFiles{"server.js": ""}, want: []string{"error: found no file that starts the server"}},
	))
}

func TestExpressTestsRunOneFileAtATime(t *testing.T) {
	const (
		jest   = "--runInBand --forceExit --coverage=false --testTimeout=30000"
		mocha  = "npx --no-install mocha --no-parallel --exit --timeout=30000"
		vitest = "npx --no-install vitest run --no-file-parallelism --coverage.enabled=false --testTimeout=30000"
	)
	var cases []expressCase
	for _, c := range []struct{ scripts, want string }{
		{`"test": "jest --coverage --maxWorkers 4 --watchAll --verbose"`, "npx --no-install jest " + jest + " --verbose"},
		{`"test": "node --experimental-vm-modules node_modules/jest/bin/jest.js -i"`, "node --experimental-vm-modules node_modules/jest/bin/jest.js " + jest},
		{`"test": "export NODE_OPTIONS='--import tsx'; mocha -p -t 500"`, `NODE_OPTIONS="$NODE_OPTIONS --import tsx" ` + mocha},
		{`"test": "nyc --check-coverage --lines 90 mocha 'test/**/*.js' more/*.js"`, mocha + " 'test/**/*.js' more/*.js"},
		{`"pretest": "docker compose up -d", "test": "eslint . && npm run unit -- -g '{a}; b'", "unit": "mocha"`, mocha + ` -g '\{a}; b'`},
		{`"test": "DATABASE_URL=$TEST_URL vitest watch --coverage"`, vitest},
		{`"test": "run-s lint check", "lint": "eslint .", "check": "pnpm exec vitest run"`, vitest},
		{`"test": "c8 tsx --test --test-concurrency 4 test/*.ts"`, "npx --no-install tsx --test --test-concurrency=1 test/*.ts"},
		{`"test": "npm test", "test:ci": "jest"`, "npx --no-install jest " + jest},
	} {
		cases = append(cases, expressCase{name: c.scripts, scripts: c.scripts, want: []string{"tests=PORT={base.port} " + c.want + "\n"}})
	}
	tryExpressCases(t, append(cases,
		expressCase{name: "supertest in e2e", scripts: `"test:e2e": "jest --config test/jest-e2e.json"`,
			files: expressFiles{"test/app.e2e-spec.ts": "import request from 'supertest'"}, want: []string{jest + " --config test/jest-e2e.json\n"}},
		expressCase{name: "a browser in e2e", scripts: `"test:e2e": "playwright test"`, want: []string{`script "test" in`}},
		expressCase{name: "mocks", files: expressFiles{"test/pay.test.js": "require('supertest'); jest.mock('../pay')", "test/unit.test.js": "jest.mock('../pay')"},
			want: []string{"in these tests: test/pay.test.js."}},
		expressCase{name: "an unknown argument", scripts: `"test": "mocha $(find test -name '*.js')"`, want: []string{mocha + "\n", "which is left out"}},
		expressCase{name: "a task runner", packages: "pg jest", scripts: `"test": "nps test"`, want: []string{jest + "\n", "runs jest without arguments"}},
		expressCase{name: "no tests", scripts: `"test": "echo \"Error: no test specified\" && exit 1"`, want: []string{"error: found no script"}},
	))
}

func TestExpressMigratesOnlyTheDatabaseOfTheTest(t *testing.T) {
	const npx = "npx --no-install "
	var cases []expressCase
	for _, c := range []struct{ packages, scripts, file, want string }{
		{"", `"migrate:undo": "knex migrate:rollback", "migrate:make": "knex migrate:make", "migrate:latest": "knex migrate:latest"`, "", npx + "knex migrate:latest"},
		{"", `"pretest": "sequelize db:drop; sequelize db:create; sequelize db:migrate; sequelize db:seed:all"`, "", npx + "sequelize db:migrate && " + npx + "sequelize db:seed:all"},
		{"", `"typeorm": "typeorm-ts-node-commonjs -d db.ts", "migration:run": "npm run typeorm -- migration:run"`, "", npx + "typeorm-ts-node-commonjs -d db.ts migration:run"},
		{"", `"db:init": "DATABASE_URL=postgres://own/shop node scripts/tables.js"`, "", "node scripts/tables.js"},
		{"", `"start": "node migrate.js && node server.js"`, "", "node migrate.js"},
		{"pg node-pg-migrate", `"migrate": "node-pg-migrate"`, "migrations/1.sql", npx + "node-pg-migrate up"},
		{"pg sequelize-cli", `"migrate": "sequelize db:migrate --url postgres://own/shop"`, "src/migrations/1.js", npx + "sequelize-cli db:migrate"},
		{"pg sequelize-cli", "", "src/models/brand.js", ""},
		{"pg knex", "", "db/knexfile.js db/migrations/1.js", npx + "knex migrate:latest --knexfile db/knexfile.js"},
		{"postgres drizzle-kit", `"db:generate": "drizzle-kit generate"`, "drizzle/meta/_journal.json", npx + "drizzle-kit migrate"},
		{"", `"migrate": "psql -h own shop -f db/schema.sql"`, "db/schema.sql", `psql -q -v ON_ERROR_STOP=1 "{url}" -f ./db/schema.sql`},
		{"mariadb", "", "schema.sql", "mariadb --no-defaults -h {host} -P {port} -u {user} --password={password} {database} < ./schema.sql"},
		{"", `"migrate": "sh migrate.sh"`, "", ""},
	} {
		files := expressFiles{}
		for file := range strings.FieldsSeq(c.file) {
			files[file] = ""
		}
		cases = append(cases, expressCase{name: c.scripts + c.file, packages: c.packages, scripts: c.scripts, files: files,
			want: []string{"setup=" + c.want + "\n"}, not: []string{"own"}})
	}
	tryExpressCases(t, append(cases, expressCase{name: "a file that leaves the database", files: expressFiles{"schema.sql": "CREATE DATABASE shop;\n\\c shop\n"},
		want: []string{"setup=\n", "Found no migration"}}))
}

func TestExpressReachesNothingOfTheDevelopers(t *testing.T) {
	const staging = "require('supertest')('https://staging.example.invalid').post('/things')"
	tryExpressCases(t, []expressCase{
		{
			name: "tests for another host, and a migration in a folder",
			scripts: `"test": "npm run test-integration", "migrate": "cd database; db-migrate up",
				"test-integration": "DOTENV_CONFIG_PATH=.env.ci mocha -r dotenv/config 'test/integration/*.js'",
				"test-e2e": "NODE_TLS_REJECT_UNAUTHORIZED='0' mocha 'test/e2e/*.js'"`,
			files: map[string]string{"test/integration/a.js": "require('supertest')(app)", "test/e2e/a.js": staging, ".env.ci": "", ".env.example": ""},
			want: []string{
				`the script "test" in`, "test/integration/*.js", "aim at another host, and the shim refuses their requests: test/e2e/a.js",
				"setup=(cd database && NODE_OPTIONS='--require ../lockcheck-shim.cjs' && npx --no-install db-migrate up)\n",
				"LOCKCHECK_ENV_FILES=.env.ci,.env.example",
			},
			not: []string{"e2e/*", "NODE_TLS"},
		},
		{name: "only such tests", files: map[string]string{"test/app.test.js": staging}, want: []string{"error: nothing was written", "test/app.test.js"}},
		{name: "tests for this machine", files: map[string]string{"test/app.test.js": "require('supertest')('http://localhost:3000')"}, not: []string{"another host"}},
		{name: "checks of TLS", scripts: `"test": "NODE_TLS_REJECT_UNAUTHORIZED=0 jest"`, want: []string{"tests=PORT"}, not: []string{"NODE_TLS"}},
		{name: "a migration outside the project", scripts: `"migrate": "cd ../other && db-migrate up"`, want: []string{"setup=\n"}},
		{
			name: "a fixed address in Prisma's client", packages: "pg prisma",
			files: map[string]string{"reports.js": "new PrismaClient({datasourceUrl: 'postgresql://localhost/shop'})"},
			want:  []string{"error: nothing was written, because a Prisma client has a fixed address in reports.js"},
		},
		{name: "a comment among the scripts", scripts: `"//": ["note"]`, want: []string{"program=node server.js"}},
	})
}

func TestExpressCopiesNoValueThatGitIgnores(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	project := expressCase{files: map[string]string{
		".gitignore":      "test/secrets.js\n",
		"test/secrets.js": "process.env.STRIPE_KEY = 'made-up-key';",
		"test/setup.js":   "process.env.CURRENCY = 'euro';",
	}}.project()
	if err := os.CopyFS(dir, project); err != nil {
		t.Fatal(err)
	}
	for _, state := range []string{"without a repository", "in a repository"} {
		p, _ := Open(dir)
		s, err := expressStarter(p)
		if err != nil {
			t.Fatal(err)
		}
		got := string(s.Files[0].Text) + strings.Join(s.Notes, "\n")
		if strings.Contains(got, "made-up-key") || !strings.Contains(got, "euro") || !strings.Contains(got, "Git ignores test/secrets.js") {
			t.Errorf("%s:\n%s", state, got)
		}
		if err := p.git("init", "--quiet"); err != nil {
			t.Fatal(err)
		}
	}
}
