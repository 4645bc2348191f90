package cause

import (
	"regexp"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/reports"
)

// Each history is that of a story on one ZooKeeper 3.8.0. The comments name the client and the moves. The clients other
// than testdata/zookeeper/naive.py are in lab/gate/testdata.
func TestRecordingsOfZooKeeper(t *testing.T) {
	for name, want := range map[string]struct{ cause, repair string }{
		// kazoo_lock.py: A try, B try (reset before delete)
		"lost-delete": {"^B's `delete .*__lock__0000000002` was lost", deleteUntilGone},
		// curator_495.py: A try, B wait, B cut, A release, A try, B mend
		"hang": {"^$", ""},
		// naive.py: A try, A release (reset before delete)
		"lost-release": {"^A's `delete .*` was lost", deleteUntilGone},
		// naive.py: A try, B try (reset before the answer to create)
		"lost-create": {"^B lost its connection at its `create .* sequential`", findOwnNode},
		// naive.py: A try, B try (reset before the answer to getChildren)
		"lost-listing": {"^B's acquire ended without the lock", alwaysDelete + " " + deleteUntilGone},
		// naive.py stays: A try, B try. C is refused first, because it probes A's grant.
		"stays": {"^C's acquire ended without the lock", alwaysDelete},
		// naive.py persistent: A try, A die
		"persistent": {"^A died after its `create .* persistent sequential`", ephemeralNode},
		// naive.py fixed-path: A try (reset before the answer to create)
		"fixed-lost-create": {"^A lost its connection at its `create .* ephemeral`", findOwnNode},
	} {
		t.Run(name, func(t *testing.T) {
			h, err := history.Open("testdata/zookeeper/"+name+".jsonl.gz", history.ReadOptions{})
			if err != nil {
				t.Fatal(err)
			}
			r := &reports.Run{}
			verdict.Judge(r, h, checker.Options{})
			d := Find(r)
			if d == nil || len(d.Wire) == 0 {
				t.Fatalf("the diagram has no calls: %s", r.Headline())
			}
			if !regexp.MustCompile(want.cause).MatchString(d.Cause) || d.Repair != want.repair {
				t.Errorf("cause %q and repair %q, want %q", d.Cause, d.Repair, want)
			}
		})
	}
}

// The stories without a repair each lack one piece of the evidence that another story has.
func TestRulesOnNodesNeedEvidence(t *testing.T) {
	const (
		create = " | create /k/ ephemeral sequential → "
		list   = " | getChildren /k → "
		remove = " | delete /k/0000000001 → "
		ping   = " | ping → OK"
		holds  = "A acquire ok" + create + "node 1" + list + "1 child: 1"
		fixed  = " acquire ok | create /k ephemeral → OK\n"
	)
	blockedBy := func(lowest string) string {
		return strings.Repeat("\nwait 300\nB acquire fail"+create+"node 9"+list+"2 children: "+lowest+", 9 | delete /k/0000000009 → OK", 24)
	}
	released := func(requests string) string { return holds + "\nA release ok" + requests + blockedBy("1") }
	const second = "\nB acquire ok" + create + "node 3" + list
	for name, c := range map[string]struct{ story, repair string }{
		"a delete fails":                 {released(remove + "Throttled" + ping), deleteUntilGone},
		"the client falls silent":        {released(remove + "Throttled"), ""},
		"the delete is repeated":         {released(remove + "Throttled" + remove + "OK" + ping), ""},
		"the session is closed":          {released(remove + "Throttled | closeSession → OK" + ping), ""},
		"another node is in the way":     {holds + "\nA release ok" + remove + "Throttled" + ping + blockedBy("0"), ""},
		"a release deletes nothing":      {released(""), alwaysDelete},
		"a multi may have deleted":       {released(" | multi … → OK"), ""},
		"a dead client's session lasts":  {holds + "\nfault kill A" + blockedBy("1"), ""},
		"a grant out of turn":            {holds + second + "3 children: 1, 2, 3\nA release ok" + remove + "OK", listAgain},
		"the first session may be over":  {holds + second + "3 children: 1, 2, 3", ""},
		"a grant in turn":                {holds + second + "1 child: 3\nA release ok" + remove + "NoNode", ""},
		"a late release of a fixed path": {"A" + fixed + "wait 500\nB" + fixed + "A release ok | delete /k → OK\nC" + fixed, nodePerGrant},
		"a holder is cut off":            {holds + ping + "\nlasting partition A\nwait 500" + second + "1 child: 3", localDeadline},
	} {
		t.Run(name, func(t *testing.T) {
			r := judge(t, "ZooKeeper", c.story)
			repair := ""
			if r.Diagnosis != nil {
				repair = r.Diagnosis.Repair
			}
			if repair != c.repair {
				t.Errorf("%s\nrepair %q, want %q", r.Headline(), repair, c.repair)
			}
		})
	}
}
