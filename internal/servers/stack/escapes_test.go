package stack

import (
	"net/netip"
	"regexp"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/border"
)

func TestFatesOfCallsToTheOutside(t *testing.T) {
	far, machine := netip.MustParseAddr("192.0.2.7"), netip.MustParseAddr("10.0.0.2")
	for _, c := range []struct {
		browse, internal bool
		call             border.Call
		want             string // a call without a fate ends the test
	}{
		{false, false, border.Call{Host: "a.test", Address: far, Port: 443}, `^a.test\|which go out.*--api a.test$`},
		{false, true, border.Call{Host: "a.test", Address: far, Port: 443}, `^a.test\|which find no way out`},
		{false, false, border.Call{Host: "a.test", Blocked: true}, `^a.test\|which find no way out`},
		{false, false, border.Call{Address: far, Port: 80}, `^192.0.2.7\|which go out.*--env$`},
		{false, false, border.Call{Host: "a.test", Address: far, Port: 5432, Blocked: true}, `^a.test:5432\|$`},
		{false, false, border.Call{Host: "a.test", Address: far, Port: 587, Allowed: true}, `^a.test:587\|which go out`},
		{false, false, border.Call{Address: machine, Port: 80, Blocked: true}, `^port 80 of this machine\|$`},
		{true, false, border.Call{Host: "a.test", Address: far, Port: 587, Blocked: true}, `^a.test:587\|which are blocked.*--allow-host a.test:587$`},
		{true, true, border.Call{Host: "a.test", Address: far, Port: 443, Blocked: true}, `^a.test\|which are blocked.*--api a.test$`},
		{true, false, border.Call{Address: far, Port: 5432}, `^192.0.2.7:5432\|$`},
	} {
		s := &Stack{unused: machine, source: &compose.Project{}, images: &Images{config: &program.Config{Suite: program.Suite{Browse: c.browse}}}}
		if host, fate := s.fateOf(&pod{hasExit: !c.internal}, c.call); !regexp.MustCompile(c.want).MatchString(host + "|" + fate) {
			t.Errorf("%+v: got %s, %s", c, host, fate)
		}
	}
}
