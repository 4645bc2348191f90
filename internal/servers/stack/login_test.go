package stack

import (
	"net/url"
	"slices"
	"testing"

	"github.com/moby/moby/api/types/container"
)

func TestLoginsComeFromWhereImagesTakeThem(t *testing.T) {
	files := map[string]string{"/run/secrets/pw": "in-file", "/etc/redis.conf": "# requirepass foobared\nrequirepass \"in conf\"\n"}
	for _, c := range []struct {
		software string
		env, cmd []string
		want     string
	}{
		{"postgres", []string{"POSTGRES_USER=app", "POSTGRES_PASSWORD=p@ss/"}, nil, "postgres://app:p%40ss%2F@/app"},
		{"postgres", []string{"POSTGRES_DB=shop", "POSTGRES_PASSWORD_FILE=/run/secrets/pw"}, nil, "postgres://postgres:in-file@/shop"},
		{"postgres", []string{"POSTGRESQL_USERNAME=app", "POSTGRESQL_POSTGRES_PASSWORD=admin"}, nil, "postgres://postgres:admin@/postgres"},
		{"mariadb", []string{"MYSQL_ROOT_PASSWORD=admin", "MYSQL_PASSWORD=other", "MYSQL_DATABASE=shop"}, nil, "mysql://root:admin@/shop"},
		{"redis", []string{"REDIS_PASSWORD=unused"}, nil, "redis:"},
		{"redis", nil, []string{"--requirepass", "two words"}, "redis://default:two%20words@"},
		{"redis", []string{"PW=in-env"}, []string{"sh", "-c", `redis-server --requirepass "$PW"`}, "redis://default:in-env@"},
		{"redis", nil, []string{"sh", "-c", `redis-server --requirepass "$(cat /run/secrets/pw)"`}, "redis://default:in-file@"},
		{"redis", nil, []string{"redis-server", "/etc/redis.conf"}, "redis://default:in%20conf@"},
	} {
		logins := loginsOf(c.software, &container.Config{Env: c.env, Cmd: c.cmd}, func(path string) string { return files[path] })
		if !slices.ContainsFunc(logins, func(u url.URL) bool { return u.String() == c.want }) {
			t.Errorf("%v %v: want %s among %v", c.env, c.cmd, c.want, logins)
		}
	}
}
