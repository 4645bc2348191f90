package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

// describe reads a file with a server in line 2, and further text from line 3.
func describe(t *testing.T, text string, change func(*program.Config)) (*Project, error) {
	c := &program.Config{Dir: t.TempDir()}
	c.Files, c.Requests = []string{"compose.yaml"}, []string{"POST /"}
	if err := os.WriteFile(filepath.Join(c.Dir, c.Files[0]), []byte("services:\n  db: {image: postgres:17}\n  "+strings.ReplaceAll(text, " | ", "\n  ")), 0o600); err != nil {
		t.Fatal(err)
	}
	if change != nil {
		change(c)
	}
	return Describe(t.Context(), c)
}

func expect(t *testing.T, text, want string, change func(*program.Config)) {
	t.Helper()
	p, err := describe(t, text, change)
	got := fmt.Sprint(p)
	if err != nil {
		got = err.Error()
	}
	if !regexp.MustCompile(want).MatchString(strings.Join(strings.Fields(got), " ")) || strings.Contains(got, "hunter2") {
		t.Errorf("%s\ngot %s\nwant %s", text, got, want)
	}
}

const web = `web: {image: shop, ports: ["80:8000"], depends_on: [db]}`

func TestRoles(t *testing.T) {
	for text, want := range map[string]string{
		web + ` | gui: {image: adminer, ports: [8080], depends_on: [db]}`:                       `web under test: two replicas, on port 8000 .* gui runs as`,
		web + ` | frontend: {image: site, ports: [3000], environment: [DB_HOST=db]}`:            `web under test`,
		web + ` | tasks: {image: shop, command: celery -A shop worker, expose: [9100]}`:         `tasks takes part`,
		web + ` | schema: {image: shop, command: ./manage.py migrate, depends_on: [db]}`:        `schema runs once`,
		web + ` | cache: {image: "example.org:5000/bitnami/valkey:8"}`:                          `cache server .*\(redis\)`,
		web + ` | sql: {image: "mysql:8.4", command: --mysql-native-password=ON}`:               `sql server .*\(mysql\)`,
		web + ` | sql: {image: mariadb, command: mysqld --skip-name-resolve}`:                   `sql server .*\(mariadb\)`,
		web + ` | old: {image: "mysql:5.7"} | dump: {image: mysql, command: mysqldump -h old}`:  `dump runs .* old runs as`,
		web + ` | geo: {image: team/maps, healthcheck: {test: pg_isready}}`:                     `geo server`,
		web + ` | metrics: {image: postgres-exporter} | rest: {image: postgrest}`:               `metrics runs as .* rest runs as`,
		web + ` | fill: {image: postgres, command: psql -h db -U postgres -f /rows.sql}`:        `fill runs once`,
		web + ` | edge: {image: traefik, volumes: ["/var/run/docker.sock:/docker.sock:ro"]}`:    `edge left out`,
		web + ` | admin: {image: shop, ports: [9000], depends_on: [db]}`:                        `Choose --service admin or --service web`,
		`a: {image: shop, command: sh -c "migrate && gunicorn --worker-class x -b 0.0.0.0:81"}`: `a under test: two replicas, on port 81`,
		`a: {image: shop, ports: [3000, 9229]}`:                                                 `on port 3000`,
		`a: {image: shop, ports: [3000, 4000], healthcheck: {test: "curl localhost:4000"}}`:     `on port 4000`,
		`a: {image: shop, ports: [3000, 4000]}`:                                                 `compose.yaml:3: a has the ports 3000, 4000: .* --port`,
		`a: {image: shop, profiles: [all]}`:                                                     `in a profile: choose --service a`,
	} {
		expect(t, text, want, nil)
	}
}

func TestFlagsChooseRoles(t *testing.T) {
	const text = web + ` | worker: {image: shop, depends_on: [db]} | migrate: {image: shop, depends_on: [db]} | kv: {image: unknown} | report: {image: shop, profiles: [x]}`
	for want, change := range map[string]func(*program.Config){
		`worker under test`:                 func(c *program.Config) { c.Requests, c.Load = nil, "docker compose exec -T db psql -f add.sql" },
		`migrate under test`:                func(c *program.Config) { c.Requests, c.Once = nil, true },
		`report under test`:                 func(c *program.Config) { c.Subject = "report" },
		`kv server`:                         func(c *program.Config) { c.Stores = []string{"kv=redis"} },
		`kv replaced`:                       func(c *program.Config) { c.Replaced = []string{"kv"} },
		`worker takes part`:                 func(*program.Config) {},
		`worker stops`:                      func(c *program.Config) { c.Without = []string{"worker"} },
		`--without: db has another role`:    func(c *program.Config) { c.Without = []string{"db"} },
		`--without: .*"workr".*worker`:      func(c *program.Config) { c.Without = []string{"workr"} },
		`what should the replicas do`:       func(c *program.Config) { c.Requests = nil },
		`--service: .*"wep".*web`:           func(c *program.Config) { c.Subject = "wep" },
		`--service: db has another role`:    func(c *program.Config) { c.Subject = "db" },
		`--backend: the servers come from`:  func(c *program.Config) { c.Backend = "redis" },
		`--setup: .* your own containers`:   func(c *program.Config) { c.Setup = "docker compose --ansi never -p shop exec db psql" },
		`--prepare: .* your own containers`: func(c *program.Config) { c.Prepare = "docker exec -i shop-db-1 psql" },
	} {
		expect(t, text, want, change)
	}
}

func TestWhatLeadsOutOfTheProjectIsRefused(t *testing.T) {
	for text, want := range map[string]string{
		"volumes: [files:/x]}\nvolumes: | files: {external: true": `compose.yaml:5: the volume files is external`,
		"networks: [edge]}\nnetworks: | edge: {external: true":    `compose.yaml:5: the network edge is external`,
		`network_mode: host`:               `compose.yaml:3: the service a has network_mode: host`,
		`volumes_from: ["container:mine"]`: `with volumes_from`,
		`environment: {URL: "postgresql+asyncpg://app:hunter2@db.example.org/app"}`:              `URL with the database at db.example.org`,
		`environment: {REDIS_HOST: host.docker.internal}`:                                        `REDIS_HOST with the database at host.docker.internal`,
		`environment: {ConnectionStrings__Main: "Password=hunter2;Host=192.0.2.1"}`:              `at 192.0.2.1`,
		`environment: {PGHOST: laptop}, extra_hosts: ["laptop:host-gateway"]`:                    `at laptop`,
		`environment: {URL: "postgres://a.b:c.d@db/app", DB_HOST: 127.0.0.1, HOST: example.org}`: `a under test`,
	} {
		expect(t, "a: {image: shop, "+text+"}", want, nil)
	}
}

func TestMistakesHaveTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		`a: |   image: shop |   prots: [80]`:               `compose.yaml:5: .*prots`,
		`a: |   image: ${LOCKCHECK_UNSET:?name the image}`: `compose.yaml:4: .*name the image`,
		`a: {image: shop, depends_on: [bd]}`:               `compose.yaml:3: .*"bd"`,
		"a:\n\timage: shop":                                `compose.yaml:4: .*tab`,
	} {
		expect(t, text, want, nil)
	}
}

func TestDataFolders(t *testing.T) {
	p, err := describe(t, `a: {image: shop, volumes: ["./no:/data"]} | docs: {image: mongo, volumes: ["./yes:/data/db"]} | `+
		`pg: {image: postgres, environment: [PGDATA=/pg/17], volumes: ["./yes:/pg", "./yes:/var/lib/postgresql", "./no:/docker-entrypoint-initdb.d"]}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, s := range p.Services {
		for _, v := range s.Volumes {
			if p.IsDataFolder(name, v) != strings.HasSuffix(v.Source, "yes") {
				t.Errorf("wrong for %s of %s", v, name)
			}
		}
	}
}

func TestSecretsSpareNamesAndSwitches(t *testing.T) {
	p, err := describe(t, `a: {image: shop, environment: [NO_AUTH=1, POSTGRES_DB=orders, POSTGRES_PASSWORD=orders, API_TOKEN=hunter2]}`, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := p.Secrets().Hide("1 of the orders has hunter2"); got != "1 of the orders has xxxxx" {
		t.Error(got)
	}
}
