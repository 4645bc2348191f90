package docker

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/servers"
)

func TestDoctorSaysWhereNoEngineAnswers(t *testing.T) {
	none := "unix://" + filepath.Join(t.TempDir(), "none.sock")
	t.Setenv("DOCKER_HOST", none)
	t.Setenv("PATH", t.TempDir())
	seen := map[string]servers.Check{}
	for _, c := range servers.Doctor(t.Context()) {
		seen[c.Name] = c
	}
	for name, want := range map[string]string{"container engine": none, "docker compose": "no docker command"} {
		c := seen[name]
		if c.Found || !strings.Contains(c.Problem, want) || c.Disables != "the docker runtime" || c.Install == "" {
			t.Errorf("%s: %+v, want %q in its problem, and what to do", name, c, want)
		}
	}
}
