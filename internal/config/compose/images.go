package compose

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// The software whose data lockcheck can read.
const Redis, Postgres, MariaDB, MySQL, Etcd = "redis", "postgres", "mariadb", "mysql", "etcd"

// allSoftware has the usual servers of locks first.
var allSoftware = []string{Redis, Etcd, MariaDB, MySQL, Postgres}

func serverImage(names string) *regexp.Regexp {
	return regexp.MustCompile(`(?:^|[-_])(?:` + names + `)(?:[-_]?(?:server|stack|alpine|ha|[\d.]+))*$`)
}

func serverCommand(programs string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)(?:^|[;&]|exec |\.sh )\s*(?:/\S*/)?(?:` + programs + `)(?:\s|$)`)
}

var knownServers = []struct {
	software       string
	image, command *regexp.Regexp
	client         string // with which a health check asks the server
}{
	{Redis, serverImage(`redis|valkey`), serverCommand(`(?:redis|valkey)(?:-stack)?-server`), "redis-cli"},
	{Postgres, serverImage(`postgres(?:ql)?|postgis|pgvector|pgvecto-rs|timescaledb|paradedb|pgautoupgrade`), serverCommand(`postgres`), "pg_isready"},
	{MariaDB, serverImage(`mariadb`), serverCommand(`mariadbd`), "mariadb-admin"},
	{MySQL, serverImage(`mysql`), serverCommand(`mysqld`), "mysqladmin"}, // after MariaDB, whose image has these programs too
	{Etcd, serverImage(`etcd`), serverCommand(`etcd`), "etcdctl"},
}

var (
	clientWords = wordPattern(`psql|pg_dump\w*|pg_restore|\w+-cli|etcdctl`)
	sqlClient   = serverCommand(`mysql(?:dump|admin|sh)?|mariadb(?:-dump)?`)
	// oldMySQL matches the images of a version whose data lockcheck cannot read.
	oldMySQL = regexp.MustCompile(`(?:mysql|percona)[\w-]*:5\b`)
	// followerWords matches the names of servers that have no data of their own.
	followerWords = wordPattern(`replica|slave|standby|sentinel`)
	// toolImage matches the published images that teams run beside their own code.
	toolImage = wordPattern(`nginx|traefik|caddy|haproxy|envoy|varnish|certbot|cloudflared|watchtower|adminer|pgadmin|pgweb|phpmyadmin|` +
		`redis-?insight|commander|exporter|backups?|pgbouncer|dragonfly|prometheus|grafana|loki|jaeger|zipkin|opentelemetry|` +
		`mailhog|mailpit|mailcatcher|maildev|minio|localstack|keycloak|mysql|mongo|memcached|rabbitmq|kafka|zookeeper|nats|consul|` +
		`clickhouse|elasticsearch|opensearch|kibana|meilisearch`)
	// databaseImage matches databases that lockcheck cannot read, and whose protocol may not show what they are.
	databaseImage = wordPattern(`mysql|percona|mongo(?:db)?|ferretdb|mssql|cockroach(?:db)?|cassandra|scylla(?:db)?|couchdb|couchbase|dynamodb|` +
		`firestore|spanner|clickhouse|elasticsearch|opensearch|neo4j|arangodb|surrealdb|ravendb|influxdb|rqlite|libsql|postgrest`)
	fromLine   = regexp.MustCompile(`(?mi)^\s*FROM\s+(?:--\S+\s+)*(\S+)`)
	tagOfImage = regexp.MustCompile(`[:@].*`)
)

// dockerfileOf returns the text from which a service is built, or "".
func dockerfileOf(s types.ServiceConfig) string {
	if s.Build == nil {
		return ""
	}
	text, _ := readText(absolute(s.Build.Context, []string{s.Build.Dockerfile})[0]) // the build reports a missing file
	return s.Build.DockerfileInline + string(text)
}

// imageOf returns the last element in the name of a service's image, or of the one that it is built from.
func imageOf(s types.ServiceConfig) string {
	image := s.Image
	if all := fromLine.FindAllStringSubmatch(dockerfileOf(s), -1); all != nil && all[len(all)-1][1] != "scratch" {
		image = all[len(all)-1][1]
	}
	return tagOfImage.ReplaceAllString(path.Base(image), "")
}

func isTool(s types.ServiceConfig) bool {
	return toolImage.MatchString(imageOf(s)) || toolImage.FindString(s.Name) == s.Name
}

// RunsTool reports whether a service runs published software that lockcheck knows, such as a broker or a mail server.
func (p *Project) RunsTool(service string) bool { return isTool(p.Services[service]) }

// RunsDatabase reports whether the image of a service is that of a database that lockcheck cannot read.
func (p *Project) RunsDatabase(service string) bool {
	return databaseImage.MatchString(imageOf(p.Services[service]))
}

// softwareOf returns the readable server that a service runs, or "". Scripts use the images of servers too,
// for the clients in them.
func softwareOf(s types.ServiceConfig) string {
	if followerWords.MatchString(s.Name) || oldMySQL.MatchString(s.Image+" "+dockerfileOf(s)) {
		return ""
	}
	args := slices.Concat(s.Entrypoint, s.Command)
	command := strings.Join(args, " ")
	if i := slices.Index(args, "-c"); i > 0 && strings.HasSuffix(args[0], "sh") {
		command = strings.Join(args[i+1:], " ")
	}
	ownCode := s.Build != nil || command != "" && command[0] != '-'
	isClient := clientWords.MatchString(command) || sqlClient.MatchString(command) || ownCode && len(s.DependsOn) > 0
	for _, known := range knownServers {
		isChecked := s.HealthCheck != nil && strings.Contains(strings.Join(s.HealthCheck.Test, " "), known.client)
		isVariant := len(s.DependsOn) == 0 && !isTool(s) && (isChecked || strings.HasPrefix(imageOf(s), known.software+"-")) // such as postgres-partman
		if known.command.MatchString(command) || (known.image.MatchString(imageOf(s)) || isVariant) && !isClient {
			return known.software
		}
	}
	return ""
}

var (
	dataPath  = regexp.MustCompile(`(?i)data|^/(?:var/lib|bitnami)(?:/|$)`)
	inputPath = wordPattern(`initdb|import|conf\w*|certs?|ssl|scripts?|dashboards`)
)

// IsDataFolder reports whether a server keeps its data in a mounted folder. The server need not be readable.
func (p *Project) IsDataFolder(service string, v types.ServiceVolumeConfig) bool {
	s := p.Services[service]
	if v.ReadOnly || p.Roles[service] != Readable && !isTool(s) {
		return false
	}
	isNamed := regexp.MustCompile(`(?:PGDATA=|DATA_DIR=|-D |dir[= ])` + regexp.QuoteMeta(v.Target) + `(?:[/ ]|$)`)
	return dataPath.MatchString(v.Target) && !inputPath.MatchString(v.Target) || isNamed.MatchString(strings.Join(settingsOf(s), " "))
}

// BehindPooler returns the project's first PostgreSQL server for a PgBouncer service. It returns other services unchanged.
func (p *Project) BehindPooler(service string) string {
	i := slices.IndexFunc(p.Servers, func(s Server) bool { return s.Software == Postgres })
	if i < 0 || !strings.Contains(service+p.Services[service].Image, "pgbouncer") {
		return service
	}
	return p.Servers[i].Service
}
