package stack

import (
	"cmp"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"

	"github.com/lockcheck/lockcheck/internal/config/compose"
)

var (
	requirePass = regexp.MustCompile(`(?m)(?:^\s*|--)requirepass\s+(?:"([^"]*)"|'([^']*)'|(\S+))`)
	configPath  = regexp.MustCompile(`/[\w./-]+\.conf\b`)
	secretPath  = regexp.MustCompile(`/run/secrets/[\w.-]+`)
)

// variablesOf returns a function for the first of some variables of a container that has a value, or names a file with one.
func variablesOf(c *container.Config, readFile func(path string) string) func(names ...string) string {
	variables := types.NewMapping(c.Env)
	return func(names ...string) (value string) {
		for _, name := range names {
			if value = cmp.Or(value, variables[name]); value == "" && variables[name+"_FILE"] != "" {
				value = readFile(variables[name+"_FILE"])
			}
		}
		return value
	}
}

// loginsOf returns the URLs, without hosts, with which the administrator of a server may get in. They follow
// the official images and those of Bitnami. readFile returns a file in the server's container, or "".
func loginsOf(software string, c *container.Config, readFile func(path string) string) (all []url.URL) {
	variables := types.NewMapping(c.Env)
	get := variablesOf(c, readFile)
	switch software {
	case compose.Postgres:
		user := cmp.Or(get("POSTGRES_USER", "POSTGRESQL_USERNAME"), "postgres")
		login := url.URL{Scheme: "postgres", User: url.UserPassword(user, get("POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"))}
		if password := get("POSTGRESQL_POSTGRES_PASSWORD"); password != "" {
			login.User = url.UserPassword("postgres", password)
		}
		for _, database := range []string{cmp.Or(get("POSTGRES_DB", "POSTGRESQL_DATABASE"), user), "postgres"} {
			login.Path = "/" + database
			all = append(all, login)
		}
		return all
	case compose.MariaDB, compose.MySQL:
		return []url.URL{{Scheme: "mysql", User: url.UserPassword("root", get("MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD")), Path: "/" + get("MARIADB_DATABASE", "MYSQL_DATABASE")}}
	case compose.Etcd:
		return []url.URL{{Scheme: "http"}}
	}
	all = []url.URL{{Scheme: "redis"}}
	for _, password := range append(redisPasswords(c, readFile), get("REDIS_PASSWORD", "VALKEY_PASSWORD")) {
		for _, spelling := range slices.Compact([]string{password, os.Expand(password, func(name string) string { return variables[name] })}) {
			if spelling != "" {
				all = append(all, url.URL{Scheme: "redis", User: url.UserPassword("default", spelling)})
			}
		}
	}
	return all
}

// redisPasswords returns the passwords in the arguments and variables of a container, and in the files that they name.
func redisPasswords(c *container.Config, readFile func(path string) string) (all []string) {
	settings := slices.Concat(c.Entrypoint, c.Cmd, c.Env)
	if i := slices.Index(settings, "--requirepass"); i >= 0 && i+1 < len(settings) {
		return settings[i+1 : i+2]
	}
	text := strings.Join(settings, "\n")
	for _, path := range secretPath.FindAllString(text, -1) {
		all = append(all, readFile(path))
	}
	for _, path := range configPath.FindAllString(text, -1) {
		text += "\n" + readFile(path)
	}
	for _, m := range requirePass.FindAllStringSubmatch(text, -1) {
		all = append(all, cmp.Or(m[1:]...))
	}
	return all
}
