package cause

import (
	"strings"
	"testing"
)

func TestRenewals(t *testing.T) {
	const (
		set     = " | SET k NX PX 400 → "
		held    = "A acquire ok" + set + "OK\nC acquire fail" + set + "nil\nwait 200\n"
		taken   = "\nB acquire ok" + set + "OK"
		expired = "\nwait 250" + taken
		extend  = " | EVALSHA {GET k; PEXPIRE k 400} → "
		remove  = " | EVALSHA {GET k; DEL k} → "
		signal  = " | EVALSHA {GET k; DEL s; LPUSH s; PEXPIRE s 400; DEL k} → "
		renewed = "A renew ok" + extend
		outlast = "\nwait 250\nC acquire fail" + set + "nil"
		frozen  = "\nlasting pause A\nwait 900" + taken
		thawed  = "\nfault pause A\nwait 900" + taken + "\nbackground A" + extend + "1\nwait 500"
	)
	for name, c := range map[string]struct{ protocol, story, repair, cause string }{
		"it sends the script of the release": {"RESP", held + "A renew ok" + remove + "1" + taken, extendOnly, "A's renewal sent `EVALSHA {GET …; DEL …}`"},
		"that script answers 0 for success":  {"RESP", held + "A renew ok" + signal + "0" + taken, extendOnly, "A's renewal sent"},
		"it deletes and creates":             {"RESP", held + "A renew ok | DEL k → 1 | SET k NX PX 400 → nil" + taken, extendOnly, "`DEL k`"},
		"it deletes a row": {"PostgreSQL", `A acquire ok | INSERT INTO l VALUES (…) → INSERT 0 1
			A renew ok | DELETE FROM l WHERE owner = … → DELETE 1
			B acquire ok | INSERT INTO l VALUES (…) → INSERT 0 1`, extendOnly, "A's renewal sent `DELETE"},
		"it deletes another key":       {"RESP", held + "A renew ok | EVAL {GET k; DEL s} → 1" + taken, "", ""},
		"it has put the lock back":     {"RESP", held + "A renew ok | DEL k → 1 | SET k NX PX 400 → OK" + taken, "", ""},
		"it only reads":                {"RESP", held + "A renew ok | EVAL {GET k} → 1" + expired, extendReally, "A's renewal `EVAL {GET …}` reported success, but did not extend"},
		"it extends another key":       {"RESP", held + "A renew ok | EVAL {GET k; PEXPIRE kx 400} → 1" + expired, extendReally, "did not extend"},
		"it sends nothing":             {"RESP", held + "A renew ok" + expired, extendReally, "sent nothing"},
		"it shortens the lease":        {"RESP", held + "A renew ok | EVAL {GET k; PEXPIRE k 4} → 1\nwait 9" + taken, fullLease, "set a lease of only 4 ms"},
		"its protocol is unknown":      {"HTTP", "A acquire ok | PUT /k → 200 OK\nC acquire fail\nwait 200\nA renew ok | GET /k → 200 OK\nwait 250\nB acquire ok", extendReally, "`GET /k`"},
		"the first lease broke too":    {"RESP", held + renewed + "1" + taken, "", ""},
		"a restart has lost the lease": {"RESP", held + renewed + "1\nfault restart s" + expired, durableLock, "restarted"},

		"0 has kept the lock":                 {"RESP", held + renewed + "0" + outlast + frozen, fencing, ""},
		"0 is what the holder gets":           {"RESP", held + "background A" + extend + "0" + frozen, fencing, ""},
		"0 from the script of a release":      {"RESP", held + frozen[1:] + "\nA release ok" + signal + "0", fencing, ""},
		"0 says nothing":                      {"RESP", held + renewed + "0" + outlast + "\nwait 400" + taken + "\n" + renewed + "0", localDeadline, ""},
		"0 is success, and extends nothing":   {"RESP", held + renewed + "0" + expired + "\nA renew fail" + extend + "1", extendReally, "did not extend"},
		"0 is success, and 1 is ignored":      {"RESP", held + renewed + "0\nwait 500" + taken + "\n" + renewed + "1", heedRefusal, "with 1"},
		"1 is success, and 0 is ignored":      {"RESP", held + renewed + "1\nwait 500" + taken + "\n" + renewed + "0", heedRefusal, "with 0"},
		"a refusal that the holder admits":    {"RESP", held + "background A" + extend + "0" + thawed + "\nA check ok false", "", ""},
		"a refusal that the holder denies":    {"RESP", held + "background A" + extend + "0" + thawed + "\nA check ok true", heedRefusal, "with 1"},
		"the only renewal is refused":         {"RESP", held + "wait 500" + taken + "\n" + renewed + "0", heedRefusal, "with 0"},
		"a wrong condition refuses everybody": {"RESP", held + renewed + "0" + expired, heedRefusal, "with 0"},
	} {
		t.Run(name, func(t *testing.T) {
			r := judge(t, c.protocol, c.story)
			if r.Story().Advice != c.repair || !strings.Contains(r.Story().Text, c.cause) {
				t.Errorf("%s\nrepair %q, want %q and the cause %q", r.Headline(), r.Story().Advice, c.repair, c.cause)
			}
		})
	}
}
