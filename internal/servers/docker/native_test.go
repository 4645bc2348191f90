package docker

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestSignsOfAForeignEngine(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("every engine is foreign here")
	}
	name, _ := os.Hostname()
	for _, c := range []struct {
		field string
		value any
		want  string
	}{
		{"Driver", "overlay2", ""},
		{"Name", "elsewhere", "runs on another machine, or outside this container"},
		{"OperatingSystem", "Docker Desktop", "runs on another machine, or outside this container"},
		{"SecurityOptions", []string{"name=rootless"}, "is rootless"},
		{"DockerRootDir", filepath.Join(t.TempDir(), "none"), "has other files"},
		{"Options", map[string]string{"com.docker.network.bridge.name": "no-such-bridge"}, "has another network"},
	} {
		e := fake(t, "Engine", func(w http.ResponseWriter, _ *http.Request) {
			about := map[string]any{"Name": name, "DockerRootDir": "/"}
			about[c.field] = c.value
			_ = json.NewEncoder(w).Encode(about)
		})
		if sign, err := e.Foreign(t.Context()); sign != c.want || err != nil {
			t.Errorf("with %s %v: Foreign = %q, %v; want %q", c.field, c.value, sign, err, c.want)
		}
	}
}

func TestConnectFollowsTheDockerContext(t *testing.T) {
	if _, err := exec.LookPath("docker"); err != nil {
		t.Skip(err)
	}
	address := fake(t, "Engine", http.NotFound).Address
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	t.Setenv("DOCKER_CONTEXT", "")
	os.Unsetenv("DOCKER_CONTEXT") // Setenv restores both
	os.Unsetenv("DOCKER_HOST")
	if out, err := exec.Command("sh", "-c", "docker context create far --docker host="+address+" && docker context use far").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	e, err := Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	if e.Address != address || e.Version != "1.2" || strings.Join(e.Variables(), " ") != "DOCKER_CONTEXT=far" {
		t.Errorf("the engine is %+v", e)
	}
	t.Setenv("DOCKER_CONTEXT", "lost")
	if _, err := Connect(t.Context()); err == nil || !strings.Contains(err.Error(), "the Docker context lost cannot be read") {
		t.Errorf("with an unknown context: %v", err)
	}
}

func TestTheRunsOfAnEndedOutpostAreRemains(t *testing.T) {
	e := fake(t, "Engine", func(w http.ResponseWriter, r *http.Request) {
		if filters := r.URL.Query().Get("filters"); strings.Contains(filters, "exited") && strings.Contains(filters, outpostLabel) {
			_ = json.NewEncoder(w).Encode([]any{map[string]any{"Labels": map[string]string{ownerLabel: "laptop/1/2"}}})
		}
	})
	isLeft := abandoned(t.Context(), e)
	if !isLeft(map[string]string{ownerLabel: "laptop/1/2"}) || isLeft(map[string]string{ownerLabel: "laptop/3/4"}) {
		t.Error("only the owner of the ended outpost must count as gone")
	}
}
