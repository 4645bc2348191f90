package gate_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/reports"
)

// The story names its message by the number of a chunk, as stories did before ZooKeeper's messages had names. That
// number must still mean the delete.
func TestKazooLeavesItsNodeAfterALostDelete(t *testing.T) {
	serverstest.Gate(t)
	t.Parallel()
	l := lock{backend: "zookeeper", client: python + "testdata/kazoo_lock.py", flaw: cause(checker.NeverFreed)}
	// A ping within the acquire is a chunk too, and then the reset hits another request. The first hit ends the test.
	found, others := l.search(t, "testdata/kazoo-orphan.yaml", "--nodes", "1", "--repeat", "4", "--parallel", "1")
	if found == nil || found.Diagnosis == nil {
		t.Fatalf("want a violation with a diagnosis, got:%s", others)
	}
	d := found.Diagnosis
	if !strings.HasPrefix(d.Cause, "B's `delete /job-") || !advises(found, []string{"Repeat the delete"}) {
		t.Errorf("the cause is %q, and the repair %q", d.Cause, found.Story().Advice)
	}
	isLostDelete := func(x reports.Exchange) bool {
		return x.Harmful && strings.HasPrefix(x.Request, "delete ") && x.Answer == ""
	}
	if !slices.ContainsFunc(d.Wire, isLostDelete) {
		t.Errorf("the diagram lacks the lost delete: %+v", d.Wire)
	}
}
