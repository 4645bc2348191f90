package secret

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestArgs(t *testing.T) {
	for _, command := range []string{
		"redis://:SECRET@host:1", "nats://SECRET@host", "--url=postgres://me:SECRET@host/db", "postgres://host/db?password=SECRET&a=1",
		"--password|SECRET", "--api-key=SECRET", "-token|SECRET", "redis-cli|-a|SECRET", "--user|root:SECRET", "env|PGPASSWORD=SECRET|psql",
		"host=db password=SECRET user=me", "root:SECRET@tcp(host)/db", "sh|-c|lock --password SECRET --fast", `{"password": "SECRET"}`,
		"-H|Authorization: Bearer SECRET", "redis://:SECRET@a,redis://:SECRET@b", "/usr/bin/mysql|-pSECRET",
		"host=db password = SECRET user=me", "host=db password = 'SECRET' user=me", "env|ETCDCTL_USER=root:SECRET|etcdctl", "-H|X-Consul-Token: SECRET",
		"--header=Authorization: Basic SECRET", "-H|Authorization: SECRET", "-H|apikey:SECRET", "AccountName=me;AccountKey=SECRET;EndpointSuffix=net",
		"Endpoint=sb://host/;SharedAccessKeyName=me;SharedAccessKey=SECRET", "redis-server|--user|me|on|>SECRET|~*", "redis-cli|config|set|requirepass|SECRET",
		"redis-cli|auth|me|SECRET", "REDIS_ARGS=--requirepass SECRET", "docker|run|-u|1000:1000", "psql|--no-password|jobs", "initdb|--auth=trust",
		"'host=db|password|=|SECRET'", "-H|X-Consul-Token:|SECRET", "-H|'Authorization:|Basic|SECRET'", "env|PGPASSWORD=|psql",
		"env|LOCK_KEY=nightly-job", "PGPASSWORD={password}", "job|-port|1",
		"postgres://me@host/db", "ssh|me@host", "lockcheck|mutant|constant-token", "--token|--verbose", "python3|-u|lock.py", "npx|@scope/lock@1",
	} {
		for _, value := range []string{"s3", "long.and%2Fsecret"} {
			args := strings.Split(strings.ReplaceAll(command, "SECRET", value), "|")
			if got, want := strings.Join(Args(args), "|"), strings.ReplaceAll(command, "SECRET", Mask); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			decoded := strings.ReplaceAll(value, "%2F", "/")
			if got := Find(args, nil).Hide("bad login: " + decoded); strings.Contains(got, Mask) != strings.Contains(command, "SECRET") {
				t.Errorf("with %s, an error becomes %q", command, got)
			}
		}
	}
}

func TestScripts(t *testing.T) {
	for _, script := range []string{
		"cd {dir} && exec redis-server --port {port} --requirepass SECRET", "true --api-key SECRET", "a --auth 'SECRET'; b", `a --pass "SECRET" > log`,
		"a --masterauth \\\n  SECRET|tee log", "PGPASSWORD=SECRET psql -h {host}", "export ETCDCTL_USER=root:SECRET; etcdctl get a", "(curl -u me:SECRET host)",
		"cp -a from to && redis-cli -a SECRET ping", "cd x; mysql -uroot -pSECRET db; mkdir -pv y", `curl -sH "Authorization: Basic SECRET" {url}`,
		"curl -H 'X-Consul-Token: SECRET' {url}", "redis-cli acl setuser me on '>SECRET' +@all >/dev/null", `redis-cli ACL SETUSER me on \>SECRET`,
		"cat >conf <<END\n# it's ours\nrequirepass SECRET\nEND", "echo 'user default on >SECRET ~*' >conf", `psql -c "CREATE ROLE me PASSWORD 'SECRET'"`,
		`mysql -e "CREATE USER me IDENTIFIED BY 'SECRET'"`, `ssh host "sh -c 'lock --auth SECRET'"`, "x=$(lock --api-key SECRET)", `psql "password = SECRET host=db"`,
		`lock --password "$DB_PASSWORD" --token ${T} --secret $(cat file)`, "ls -a dir; sort -u a >b; echo user me >file", "psql -c 'SELECT 1' # don't",
		`printf 'port 1\nrequirepass SECRET' >conf`, `python3 -c "Redis(password='SECRET', port=1)"`, `curl -d '{"password": "SECRET"}'`,
		"PGPASSWORD= psql --no-password jobs && psql --password -h db",
	} {
		for _, value := range []string{"s3", "made-up&4711"} {
			typed, want := strings.ReplaceAll(script, "SECRET", value), strings.ReplaceAll(script, "SECRET", Mask)
			known := Find([]string{"sh", "-ec", typed}, nil)
			if got := known.HideScript(typed); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			if got := known.Hide("bad login: " + value + "."); (got == "bad login: xxxxx.") != (typed != script) {
				t.Errorf("with %s, an error becomes %q", typed, got)
			}
		}
	}
}

func TestValuesEndWhereTheirSyntaxSays(t *testing.T) {
	for text, want := range map[string]string{
		"host=db password=a&b,c;d user=me":            "host=db password=xxxxx user=me",
		`host=db password = 'a \' b' user=me`:         "host=db password = 'xxxxx' user=me",
		"GET /?password=a,b&user=me":                  "GET /?password=xxxxx&user=me",
		"Name=me;AccountKey=a+b/c==;Suffix=net":       "Name=me;AccountKey=xxxxx;Suffix=net",
		`{"token":12,"secret":"a\"b","pwd":7,"a":1}`:  `{"token":12,"secret":"xxxxx","pwd":xxxxx,"a":1}`,
		"Config(password=a, host=b) {pass=a,host=b}":  "Config(password=xxxxx, host=b) {pass=xxxxx,host=b}",
		"map[X-Consul-Token:[a-b]]":                   "map[X-Consul-Token:[xxxxx]]",
		`{'Authorization': 'Basic YTpi'}`:             `{'Authorization': 'Basic xxxxx'}`,
		"('ACL', 'SETUSER', 'me', 'on', '>a', '~*')":  "('ACL', 'SETUSER', 'me', 'on', '>xxxxx', '~*')",
		"STATEMENT:  ALTER ROLE me PASSWORD 'it''s';": "STATEMENT:  ALTER ROLE me PASSWORD 'xxxxx';",
	} {
		if got := (Set{}).Hide(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKnownSecretsInOtherCommands(t *testing.T) {
	s := Find([]string{"sh", "-c", "server --requirepass $WORD", "WORD=made-up-4711"}, []string{"POSTGRES_PASSWORD=postgres"})
	got := s.HideArgs([]string{"postgres_lock.py", "postgres://host", "postgres", "me/made-up-4711"})
	if want := "postgres_lock.py postgres://host xxxxx me/xxxxx"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestAWordOfAPassphraseIsNoSecret(t *testing.T) {
	s := Find([]string{"sh", "-c", `psql "host=db password='the horse'"`}, nil)
	if got := s.Hide("the login the horse"); got != "the login xxxxx" {
		t.Error(got)
	}
}

func FuzzScriptsWithoutSecretsStay(f *testing.F) {
	f.Add("a \\\n 'b \"c\\ d\"' --token; password = '")
	f.Fuzz(func(t *testing.T, script string) {
		if got := replaceInScript(script, func(value string) string { return value }); got != script {
			t.Errorf("%q became %q", script, got)
		}
	})
}

func TestLongKeysInVariablesAreSecrets(t *testing.T) {
	s := Find([]string{"STRIPE_KEY=sk_live_123456", "SORT_KEY=name"}, []string{"SLACK_WEBHOOK=https://hooks.invalid/T1/B2"})
	if got := s.Hide("sk_live_123456 name https://hooks.invalid/T1/B2"); got != "xxxxx name xxxxx" {
		t.Error(got)
	}
}

func TestOrdinaryTextStays(t *testing.T) {
	s := Find([]string{"redis://:a@host"}, []string{"PWD=/home/somebody", "NO_AUTH=1"})
	for _, text := range []string{
		`Post "http://127.0.0.1:1/write?key=k&token=12": EOF`, `{"token":12}`, "stale token: 1", "password authentication failed", "/home/somebody/lock.py",
		"X-Fencing-Token: 12", "GET lock_token:job", "authorization: denied", "password = os.environ[name]", "if password == other:", "WHERE password = $1",
		"user bob -> alice", "token = self.acquire()", "auth=none", "the account key is wrong",
	} {
		if got := s.Hide(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestCopyFindsSecretsThatArriveInPieces(t *testing.T) {
	s := Find([]string{"--password", "open-sesame"}, nil)
	long := strings.Repeat("open-sesame ", 200_000)
	for text, from := range map[string]io.Reader{
		"a open-sesame\nopen-sesame": iotest.OneByteReader(strings.NewReader("a open-sesame\nopen-sesame")),
		long:                         strings.NewReader(long),
	} {
		var log strings.Builder
		if err := s.Copy(&log, from); err != nil || log.String() != strings.ReplaceAll(text, "open-sesame", Mask) {
			t.Errorf("copied %.40q: %v", log.String(), err)
		}
	}
}

func TestOnlyTheOwnerReadsWhatIsKept(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	name, err := Keep([]byte("sesame"))
	if again, _ := Keep([]byte("sesame")); err != nil || again != name {
		t.Fatalf("kept as %q and as %q: %v", name, again, err)
	}
	if info, err := os.Stat(filepath.Join(state, "lockcheck", "secrets", name)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v: %v", info, err)
	}
}
