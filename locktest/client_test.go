package locktest

import (
	"context"
	"strings"
	"testing"
)

func TestClientsGetTheUsersArguments(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"-test.paniconexit0 -test.timeout=10m0s -test.v=true", ""},
		{"-test.run TestX -test.v -dsn postgres://a -n=3 rest", "-dsn postgres://a -n=3 rest"},
		{"--test.run=TestX --dsn=x", "--dsn=x"},
		{"-test.short=true -test.count 2", "-test.short=true"},
		{"-test.run", ""},
	} {
		if got := strings.Join(ownArgs(strings.Fields(c.args)), " "); got != c.want {
			t.Errorf("of %q: %q, want %q", c.args, got, c.want)
		}
	}
}

func TestOnly(t *testing.T) {
	if got, want := exactPattern("TestX/a_b/c[1]"), `^TestX$/^a_b$/^c\[1\]$`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestALockCanDoWhatItsMethodsSay(t *testing.T) {
	type renews struct{ Renewer }
	type checks struct{ Checker }
	type notifies struct{ Notifier }
	type lock struct{ Lock }
	for want, l := range map[string]Lock{
		"": lock{},
		"renew": struct {
			lock
			renews
		}{},
		"check": struct {
			lock
			checks
		}{},
		"lost": struct {
			lock
			notifies
		}{},
		"renew check": struct {
			lock
			renews
			checks
		}{},
		"renew lost": struct {
			lock
			renews
			notifies
		}{},
		"check lost": struct {
			lock
			checks
			notifies
		}{},
		"renew check lost": struct {
			lock
			renews
			checks
			notifies
		}{},
	} {
		if got, want := opening(t, Config{NoLease: true}, l), `"capabilities":["`+strings.Join(strings.Fields("wait "+want), `","`)+`"]`; !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// opening returns the answer to open of a client of l.
func opening(t *testing.T, c Config, l Lock) string {
	t.Helper()
	c.Lock = func(context.Context, Env) (Lock, error) { return l, nil }
	var out strings.Builder
	if err := serveLock(t.Context(), c, strings.NewReader(`{"id":1,"f":"open","protocol":1,"ttl_ms":1000}`+"\n"), &out, nil); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestTheConfigSaysWhatMethodsCannot(t *testing.T) {
	for want, c := range map[string]Config{
		`["wait","lease"]`:                         {},
		`["wait"]`:                                 {NoLease: true},
		`["wait","lease","keepalive"]`:             {KeepAlive: true},
		`["wait","lease","reentrant","durable"]`:   {Reentrant: true, Durable: true},
		`["wait","lease","semaphore"],"permits":2`: {Permits: 2},
	} {
		if got := opening(t, c, struct{ Lock }{}); !strings.Contains(got, `"capabilities":`+want) {
			t.Errorf("%s, want the capabilities %s", got, want)
		}
	}
}

func TestTheConfigMustFitTheLock(t *testing.T) {
	readWrite := struct {
		Lock
		SharedLocker
	}{}
	for want, c := range map[string]Config{
		"a semaphore or a read-write lock, not both": {Permits: 2},
		"has no method Close":                        {ReleasesOnClose: true},
	} {
		if got := opening(t, c, readWrite); !strings.Contains(got, want) || strings.Contains(got, `"ok"`) {
			t.Errorf("%s, want an error with %q", got, want)
		}
	}
}
