package redis

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/sys/execstop/stoptest"
)

func TestAClusterIsRefusedWhateverTheUserMaySend(t *testing.T) {
	for name, c := range map[string]struct {
		options string
		refused bool
	}{
		"a cluster":               {"--cluster-enabled yes", true},
		"a cluster without HELLO": {"--cluster-enabled yes --rename-command HELLO other", true},
		"a cluster without INFO":  {"--cluster-enabled yes --rename-command INFO other", true},
		"a single server":         {"", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, db := stoptest.Redis(t, nil, append(strings.Fields(c.options), "--cluster-port", stoptest.FreePort(t))...)
			users := map[string][]any{"all": {"+@all"}, "careful": {"+@all", "-@dangerous"}, "narrow": {"+set", "+eval"}}
			if strings.Contains(c.options, "HELLO") {
				users = map[string][]any{"all": users["all"]}
			}
			for user, rights := range users {
				if err := db.Do(t.Context(), append([]any{"ACL", "SETUSER", user, "on", ">secret", "~*"}, rights...)...).Err(); err != nil {
					t.Fatal(err)
				}
				got, err := inspect(t.Context(), []backends.Endpoint{{Software: "redis", URL: "redis://" + user + ":secret@" + db.Options().Addr}})
				if refused := err != nil && strings.Contains(err.Error(), "belongs to a Redis Cluster"); refused != c.refused || !refused && len(got) != 1 {
					t.Errorf("as a user with %v: %v, %v", rights, got, err)
				}
			}
		})
	}
}
