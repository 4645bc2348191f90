package servers_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestServersThatNeedOthers(t *testing.T) {
	serverstest.Need(t, "redis")
	for _, tt := range []struct {
		name    string
		servers []backends.Server
		want    string
	}{
		{"one that is not there", serverstest.Redises()[:1], `server redis-2 needs redis-1: there is no server named "redis-1"`},
		{"each other", []backends.Server{
			{Name: "a", Software: "redis", Options: map[string]string{"replicaof": "b"}},
			{Name: "b", Software: "redis", Options: map[string]string{"replicaof": "a"}},
		}, "the servers a, b cannot start"},
		{"itself", []backends.Server{{Name: "a", Software: "redis", Options: map[string]string{"replicaof": "a"}}}, "the servers a cannot start"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := serverstest.NewLocal(t, nil).Start(t.Context(), tt.servers)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q in it", err, tt.want)
			}
		})
	}
}

// Servers reach their peers at the address that the options return.
func TestLinkBetweenServers(t *testing.T) {
	serverstest.Need(t, "redis")
	none := errors.New("no link")
	l := serverstest.NewLocalWith(t, servers.Options{Peer: func(server, addr string, peers []string) (string, error) {
		if server != "redis-1" || len(peers) != 1 || peers[0] != "redis-2" || addr == "" {
			t.Errorf("Peer(%s, %s, %v)", server, addr, peers)
		}
		return "", none
	}})
	if _, err := l.Start(t.Context(), serverstest.Redises()); !errors.Is(err, none) {
		t.Errorf("error %v, want %v", err, none)
	}
}
