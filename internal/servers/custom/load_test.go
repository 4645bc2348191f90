package custom

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// load reads a description from a file with this text.
func load(t *testing.T, text string) (*Config, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("lockcheck.yaml", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(".")
	if err != nil {
		return nil, err
	}
	return c, c.Complete(0)
}

func TestSpellingsGiveTheSameServer(t *testing.T) {
	for _, text := range []string{
		`server: MODE=a my-server --name 'b c' {port}`,
		"\ufeffserver:\r\n  command: [my-server, --name, b c, {port}]\r\n  env: {MODE: a}\r\n",
		`{"server": ["MODE=a", "my-server", "--name", "b c", "{port}"]}`,
		"x-base: &base\n  env: [MODE=a]\nserver:\n  <<: *base\n  command: |\n    my-server \\\n      --name \"b c\" {port}\n",
		"program: job\nonce: true\nserver: '[\"MODE=a\", \"my-server\", \"--name\", \"b c\", \"{port}\"]'",
	} {
		c, err := load(t, text)
		if err != nil || !slices.Equal(c.Command, []string{"my-server", "--name", "b c", "{port}"}) || !slices.Equal(c.Env, []string{"MODE=a"}) {
			t.Errorf("%q: %+v, %v", text, c, err)
		}
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	const begin = "server:\n  command: x {port}\n"
	for text, want := range map[string]string{
		"command: x {port}":                    "lockcheck.yaml has no field server",
		"server:":                              "lockcheck.yaml:1: server: it is empty",
		"server: x":                            "lockcheck.yaml:1: server: expected a command with {port}",
		"server:\n  url: a://{address}":        "lockcheck.yaml:2: server: the server needs a command",
		"server: x {dir}":                      "put {port} or {address} into its command",
		begin + "  redy: x":                    `lockcheck.yaml:3: unknown field "redy"`,
		begin + "url: a://{address}":           `lockcheck.yaml:3: unknown field "url"`,
		begin + "  ready: x {prot}":            "lockcheck.yaml:3: ready: unknown placeholder {prot}",
		begin + "  ready: x {node2.port}":      "needs at least 2 nodes",
		begin + "  url: a://192.0.2.1:{port}":  "lockcheck.yaml:3: url: write it as SCHEME://{address}",
		begin + "  url: '{address}'":           "lockcheck.yaml:3: url: write it as SCHEME://{address}",
		begin + "  url: http://localhost:8080": "lockcheck.yaml:3: url: write it as SCHEME://{address}",
		begin + "  nodes: 10":                  "lockcheck.yaml:3: nodes: there can be 1 to 9 nodes",
		begin + "  timeout: 5":                 "lockcheck.yaml:3: timeout: expected a time with its unit",
	} {
		if _, err := load(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestReadyFilesAreValid(t *testing.T) {
	for _, name := range ReadyNames() {
		c, err := Load(name)
		if err == nil {
			err = c.Complete(0)
		}
		if err != nil || c.Source != name {
			t.Errorf("%s: %+v, %v", name, c, err)
		}
	}
}
