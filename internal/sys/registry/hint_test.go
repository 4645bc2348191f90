package registry

import "testing"

func TestHint(t *testing.T) {
	locks := []string{"etcd", "memory", "postgres-lease", "postgres-session", "postgres-xact", "redis", "redis-wait", "redlock"}
	for word, want := range map[string]string{
		"reddis":    `: did you mean "redis"?`,
		"Redis":     `: did you mean "redis"?`,
		"etcd3":     `: did you mean "etcd"?`,
		"postgres":  `: did you mean one of postgres-lease, postgres-session, postgres-xact?`,
		"zookeeper": `: there are etcd, memory, postgres-lease, postgres-session, postgres-xact, redis, redis-wait, redlock`,
	} {
		if got := Hint(word, locks); got != want {
			t.Errorf("%s%s, want%s", word, got, want)
		}
	}
	if got := Hint("zookeeper", make([]string, 30)); got != ": lockcheck list shows all 30" {
		t.Error(got)
	}
}
