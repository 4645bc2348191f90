package services

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
)

func TestTheLanesOfAnApplication(t *testing.T) {
	for name, tt := range map[string]struct {
		change      func(*program.Config)
		cores, want int
		refusal     string // with --parallel
		address     string
	}{
		"one core":    {cores: 1, want: 1},
		"three cores": {cores: 3, want: 1},
		"four cores":  {cores: 4, want: 2},
		"many cores":  {cores: 64, want: 4},
		"--parallel":  {change: func(c *program.Config) { c.Parallel = 6 }, cores: 2, want: 6},
		"--browse":    {change: func(c *program.Config) { c.Browse = true }, cores: 8, want: 1, refusal: "--browse"},
		"--reset":     {change: func(c *program.Config) { c.Reset = "true" }, cores: 8, want: 1, refusal: "--reset"},
		"--base-port": {change: func(c *program.Config) { c.BasePort = 3000 }, cores: 8, want: 1, refusal: "--base-port"},
		"a fixed port": {
			change: func(c *program.Config) { c.Env = []string{"MAIL=smtp://localhost:1025"} },
			cores:  8, want: 4, address: "localhost:1025",
		},
	} {
		c := specOf(t, "applications/boxoffice.yaml", func(*program.Config) {}).Program
		if tt.change != nil {
			tt.change(c)
		}
		if got := lanesFor(c, tt.cores); got != tt.want {
			t.Errorf("%s: got %d lanes, want %d", name, got, tt.want)
		}
		if err := checkSharing(c, ""); (err != nil) != (tt.refusal != "") || err != nil && !strings.Contains(err.Error(), tt.refusal) {
			t.Errorf("%s: got the refusal %v", name, err)
		}
		if got := fixedAddress(c); got != tt.address {
			t.Errorf("%s: got the fixed address %q", name, got)
		}
	}
}

func TestALaneNeedsMemory(t *testing.T) {
	for _, tt := range []struct {
		size, available int64
		fits            bool
	}{{100, 200, true}, {100, 199, false}, {0, 200, false}, {100, 0, false}} {
		if err := checkMemory(tt.size, tt.available); (err == nil) != tt.fits {
			t.Errorf("%d of %d bytes: got %v", tt.size, tt.available, err)
		}
	}
}

func TestTwoLanesOnRealServers(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	x := instance{family: &applications, subject: applications.subjects[0]}
	spec := x.spec(t, true)
	spec.Program.Parallel = 2
	serverstest.Admit(t)
	result := runTest(t, true, Test, spec)
	onOneLane, _ := rerunApplication(t, x, x.spec(t, false), func(*ending) {})
	if got, want := findingsOf(result), findingsOf(onOneLane); got != want {
		t.Errorf("two lanes find\n%s\nand one finds\n%s", got, want)
	}
	phases := result.Totals[0].Phases
	if phases.Lanes != 2 {
		t.Errorf("%d lanes have played stories: %q", phases.Lanes, result.Notes)
	}
	if p := phases.Parts; min(p.Survey, p.Models, p.Stories, p.Explanations) <= 0 {
		t.Errorf("a part of the search took no time: %+v", p)
	}
}
