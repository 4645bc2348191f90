package servers_test

import (
	"context"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers"
)

func TestDoctorSaysWhatToDo(t *testing.T) {
	checks := servers.Doctor(t.Context())
	seen := map[string]servers.Check{}
	for _, c := range checks {
		t.Logf("%+v", c)
		seen[c.Name] = c
		if !c.Found && (c.Problem == "" || c.Disables == "" || c.Install == "") {
			t.Errorf("%s is missing, and it is not said why, what for and what to do: %+v", c.Name, c)
		}
	}
	if c := seen["etcd"]; !c.Found || c.Version == "" {
		t.Errorf("etcd is always there: %+v", c)
	}
}

func TestDoctorWithNothingInstalled(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	redis, err := servers.Lookup("redis")
	if err != nil {
		t.Fatal(err)
	}
	if p, err := servers.Locate("", redis.Program); err == nil {
		t.Skipf("%s is found whatever PATH says", p)
	}
	w := servers.Requirement{Name: "x", Disables: "all", Hint: "install x", Find: func(ctx context.Context) (servers.Binary, error) { return redis.Find(ctx, "") }}
	if c := w.Check(t.Context()); c.Found || c.Install != "install x" {
		t.Errorf("check = %+v", c)
	}
}
