package proxy

import "testing"

func TestMoveFollowsARestartedTarget(t *testing.T) {
	m, old, next := newTestMesh(t), newLines(t).ln.Addr().String(), newLines(t)
	addr := listen(t, m, "A", "b", old)
	if err := m.Move("b", old, next.ln.Addr().String()); err != nil {
		t.Fatal(err)
	}
	dial(t, addr).say(t, "hello")
	next.await(t, "<open>", "hello")
	if err := m.Move("c", old, old); err == nil {
		t.Error("no error for a target without links")
	}
}
