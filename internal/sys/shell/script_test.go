package shell

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAScriptReadsQuotesAsBashDoes(t *testing.T) {
	for script, want := range map[string]string{
		`printf %s $'{"a":"it\'s\u0021\\n"}\r\n\x41\101\d é'`: "{\"a\":\"it's!\\n\"}\r\nAA\\d é",
		`printf %s 'a$' 'b' "$'c'" \$'d'`:                     `a$b$'c'$d`,
		"# it's\nprintf %s \"$(printf %s $'a\\tb')\"":         "a\tb",
		"cat <<'END'\n$'a' it's\nEND\nprintf %s $'b'":         "$'a' it's\nb",
		"a=$((1<<1))\nprintf %s $a$'b' $'$(echo c)'":          "2b$(echo c)",
	} {
		args := Script(script)
		if got, err := exec.Command(args[0], args[1:]...).Output(); err != nil || string(got) != want {
			t.Errorf("%s prints %q (%v), want %q", script, got, err, want)
		}
	}
}

func FuzzOnlyBashQuotesAreRewritten(f *testing.F) {
	f.Add("a \"$(b `c` <<E\n(${d:-e} 2>&1 \\")
	f.Fuzz(func(t *testing.T, script string) {
		if s := scan(script); s.copied > 0 && !strings.Contains(script, "$'") {
			t.Errorf("%q became %q", script, s.portable)
		}
	})
}
