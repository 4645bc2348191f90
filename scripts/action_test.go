package scripts_test

import (
	"os"
	"strings"
	"testing"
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
