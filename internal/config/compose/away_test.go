package compose

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

func TestAResolvedProjectNeedsNoFile(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"compose.yaml": `
include: [data.yaml]
services:
  web:
    extends: {file: base.yaml, service: base}
    profiles: [app]
    env_file: web.env
    label_file: web.env
    command: sh -c 'echo $$HOME ${NAME}'
    environment: {EMPTY: "", UNSET: null, NUMBER: "010"}
    ports: ["80:8000"]
    volumes: [".:/app", "cache:/cache"]
    depends_on: [db]
    secrets: [token]
    configs: [note]
    healthcheck: {test: curl localhost, interval: 2s}
volumes: {cache: {}}
secrets: {token: {environment: NAME}}
configs: {note: {content: costs $$5}}`,
		"data.yaml": "services: {db: {image: postgres:17}}", "base.yaml": "services: {base: {build: .}}", "web.env": "PRICE='$5'", ".env": "NAME=shop",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	chosen := &program.Compose{Files: []string{filepath.Join(dir, "compose.yaml")}, Subject: "web"}
	want, err := loadHere(t.Context(), chosen)
	if err != nil {
		t.Fatal(err)
	}
	r, err := resolve(t.Context(), chosen)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	got, err := r.project(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	gotText, _ := got.MarshalYAML()
	if string(gotText) != string(r.YAML) || got.WorkingDir != dir || got.Environment["NAME"] != "shop" || !reflect.DeepEqual(got.Services["web"].Environment, want.Services["web"].Environment) {
		t.Errorf("in %s, the project is\n%s\nwant\n%s", got.WorkingDir, gotText, r.YAML)
	}
}
