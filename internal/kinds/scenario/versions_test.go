package scenario

import (
	"errors"
	"maps"
	"strings"
	"testing"

	_ "github.com/lockcheck/lockcheck/backends/etcd" // with the built-in etcd
	_ "github.com/lockcheck/lockcheck/backends/redis"
	"github.com/lockcheck/lockcheck/internal/servers"
	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
	"github.com/lockcheck/lockcheck/internal/sys/selfexec"
)

func TestMain(m *testing.M) {
	selfexec.Main() // the test binary also guards the servers that it starts
	guardtest.Main(m)
}

func TestParseVersions(t *testing.T) {
	for _, tt := range []struct {
		flags []string
		want  string // part of the error, "" for none
	}{
		{nil, ""},
		{[]string{"etcd=3.4.23,3.6.16", "redis=7"}, ""},
		{[]string{"etcd"}, "want one of"},
		{[]string{"mysql=8"}, "want one of"},
		{[]string{"etcd="}, "want one of"},
		{[]string{"etcd=1,,2"}, "is empty"},
		{[]string{"etcd=1,2", "etcd=2"}, "repeated"},
	} {
		got, err := parseVersions(tt.flags)
		if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("parseVersions(%q) = %v, %v; want %q", tt.flags, got, err, tt.want)
		}
	}
}

func TestVersionsOfProgramsHere(t *testing.T) {
	embedded, err := servers.Find(t.Context(), "etcd", "embedded")
	if err != nil {
		t.Fatal(err)
	}
	number, _, _ := strings.Cut(embedded.Version, " ")
	s := Selection{Scenarios: []string{"no-fault"}, Backends: []string{"etcd", "redis"}, EachVersion: []string{"etcd=" + number + ",embedded"}}
	chosen, err := Choose(s)
	if err != nil {
		t.Skip(err) // Redis is not installed here
	}
	if len(chosen.Cases) != 2 {
		t.Fatalf("%d cases, want one for each version of etcd and none for Redis", len(chosen.Cases))
	}
	for _, c := range chosen.Cases {
		if c.Spec.Backend.Name != "etcd" || !maps.Equal(c.Spec.Bin, map[string]string{"etcd": "embedded"}) {
			t.Errorf("case of %s with %v, want the embedded etcd", c.Spec.Backend.Name, c.Spec.Bin)
		}
		if command := c.Spec.Command("run", c.Scenario); !strings.Contains(command, "--bin etcd=embedded") {
			t.Errorf("the command %q does not say which etcd", command)
		}
	}
	s.EachVersion = []string{"etcd=0.0.1"}
	if _, err := Choose(s); !errors.As(err, &UnavailableError{}) || !strings.Contains(err.Error(), "no etcd 0.0.1 here") {
		t.Errorf("with a version that is not here: %v", err)
	}
}
