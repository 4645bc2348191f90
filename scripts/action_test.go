package scripts_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestTheActionPassesItsInputsAsText(t *testing.T) {
	dir := folder(t, map[string]string{"lockcheck": `shift 6; printf '%s¦' "$@"`})
	for input, want := range map[string]string{
		"ARGS=--header 'Authorization: Bearer x'\n--env A=\"b \\\"c\\\"\" --name=''": `--header¦Authorization: Bearer x¦--env¦A=b "c"¦--name=`,
		`ARGS=--refused "ok":\s*false it's * $HOME "$(echo a)" ;`:                    `--refused¦"ok":\s*false¦it's¦*¦$HOME¦$(echo a)¦;`,
		"HEADERS=A: $token\n\nB: c d\n":                                              "--header¦A: $token¦--header¦B: c d",
		"REQUESTS=POST /a it's\n\n PUT /b\n./pay $(id)\nA=1 ./pay\nmy.http\n":        "--request¦POST /a it's¦--request¦PUT /b¦--request¦./pay $(id)¦--request¦A=1 ./pay¦--request¦my.http",
		"REQUESTS=POST /a\r\nA: b\n\n{\n  \"c\": 1\n}\nPUT /b\n\nd=1":                "--request¦POST /a\nA: b\n\n{\n  \"c\": 1\n}¦--request¦PUT /b\n\nd=1",
		"REQUESTS=curl a \\\n  -d '{\n}'\ncurl -d $'it\\'s'\nGET /":                  "--request¦curl a \\\n  -d '{\n}'¦--request¦curl -d $'it\\'s'¦--request¦GET /",
		"REQUESTS=### first\nPOST /a\n\nplain text\n###\ncd a\n./pay":                "--request¦POST /a\n\nplain text¦--request¦cd a\n./pay",
	} {
		env := []string{"PATH=" + os.Getenv("PATH"), "LOCKCHECK=./lockcheck", "PROGRAM=.", input}
		if got := strings.TrimSuffix(run(t, dir, env, step(t, "Run")...), "¦"); got != want {
			t.Errorf("%q gives %q, want %q", input, got, want)
		}
	}
}

func TestTheActionInstallsNoServersForTheComposeFileOfAFolder(t *testing.T) {
	for files, want := range map[string]string{"compose.yaml": "", "docker-compose.yml": "", "compose.yaml lockcheck.yaml": "mariadb\n"} {
		texts := map[string]string{"install": `echo "$*"`}
		for name := range strings.FieldsSeq(files) {
			if texts[name] = "services:"; name == "lockcheck.yaml" {
				texts[name] = "backend: mariadb"
			}
		}
		env := []string{"PATH=" + os.Getenv("PATH"), "INSTALL=./install", "INPUTS=redis", "PROGRAM=."}
		if got := run(t, folder(t, texts), env, step(t, "Install servers")...); got != want {
			t.Errorf("with %s, the action installs %q", files, got)
		}
	}
}

func TestTheActionInstallsMySQLOnlyIfItIsNamedAsAServer(t *testing.T) {
	for text, want := range map[string]string{"backend: mysql": "mysql\n", `data: "mysql"`: "mysql\n", "backend: mariadb\nenv: {DB: 'mysql://{address}'}": "mariadb\n"} {
		env := []string{"PATH=" + os.Getenv("PATH"), "INSTALL=./install", "INPUTS=redis", "PROGRAM=."}
		if got := run(t, folder(t, map[string]string{"install": `echo "$*"`, "lockcheck.yaml": text}), env, step(t, "Install servers")...); got != want {
			t.Errorf("with %q, the action installs %q", text, got)
		}
	}
}

func TestTheActionLetsALibraryChooseTheBackend(t *testing.T) {
	const outputs = " --out lockcheck-runs --junit lockcheck-runs/junit.xml"
	dir := folder(t, map[string]string{"lockcheck": `printf %s "$*"`})
	for inputs, want := range map[string]string{
		"":                                "run ci --backend redis" + outputs,
		"LIBRARY=kazoo@2.8.0":             "run ci" + outputs + " --library kazoo@2.8.0",
		"LIBRARY=pottery BACKEND=redlock": "run ci --backend redlock" + outputs + " --library pottery",
	} {
		env := append(strings.Fields(inputs), "PATH="+os.Getenv("PATH"), "LOCKCHECK=./lockcheck", "SCENARIOS=ci")
		if got := run(t, dir, env, step(t, "Run")...); got != want {
			t.Errorf("%q gives %q, want %q", inputs, got, want)
		}
	}
}

func TestTheActionInstallsTheServersOfALibrary(t *testing.T) {
	const list = "kazoo@2.11.0   a lock [pypi; on zookeeper]\npottery@3.0.1  a lock [pypi; on redis]"
	dir := folder(t, map[string]string{"install": `echo "$*"`, "lockcheck": "echo '" + list + "'"})
	for library, want := range map[string]string{"kazoo": "zookeeper\n", "Kazoo@2.8.0": "zookeeper\n", "pottery": "\n", "unknown": "\n"} {
		env := []string{"PATH=" + os.Getenv("PATH"), "INSTALL=./install", "LOCKCHECK=./lockcheck", "LIBRARY=" + library}
		if got := run(t, dir, env, step(t, "Install servers")...); got != want {
			t.Errorf("for %s, the action installs %q", library, got)
		}
	}
}

func TestTheActionSaysThatItsDefaultOnlyDemonstrates(t *testing.T) {
	text, err := os.ReadFile("../action.yml")
	var action struct {
		Inputs map[string]struct{ Default string }
	}
	if err := errors.Join(err, yaml.Unmarshal(text, &action)); err != nil {
		t.Fatal(err)
	}
	dir := folder(t, map[string]string{"lockcheck": ""})
	for input, want := range map[string]bool{"LIBRARY=redsync": true, "SCENARIOS=ci": false, "PROGRAM=.": false} {
		env := []string{"PATH=" + os.Getenv("PATH"), "LOCKCHECK=./lockcheck", "SCENARIOS=" + action.Inputs["scenarios"].Default, input}
		if got := run(t, dir, env, step(t, "Run")...); strings.Contains(got, "only demonstrate") != want {
			t.Errorf("with %s, the action says %q", input, got)
		}
	}
}

// GitHub runs a step as a file, and cancels it with signals to that one process.
func TestTheSignalsOfACancelledJobReachLockcheck(t *testing.T) {
	command := step(t, "Run")
	for _, signal := range []string{"INT", "TERM"} {
		dir := folder(t, map[string]string{
			"step":      command[len(command)-1],
			"lockcheck": `trap 'echo interrupted' INT TERM; kill -s "$SIGNAL" "$STEP"`,
		})
		env := []string{"PATH=" + os.Getenv("PATH"), "LOCKCHECK=./lockcheck", "SCENARIOS=ci", "SIGNAL=" + signal}
		if got := run(t, dir, env, "sh", "-c", "STEP=$$ exec bash -eo pipefail step"); got != "interrupted\n" {
			t.Errorf("after SIG%s, lockcheck says %q", signal, got)
		}
	}
}
