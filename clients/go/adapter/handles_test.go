package adapter

import (
	"strconv"
	"testing"
)

func TestHandlesKeepAllHeldObjectsAndFewReleasedOnes(t *testing.T) {
	var h Handles[int]
	h.Put("held", -1)
	for i := range 100 {
		key := strconv.Itoa(i)
		h.Put(key, i)
		for range 2 {
			if got, ok := h.Release(key); !ok || got != i {
				t.Fatalf("Release(%s) = %d, %v", key, got, ok)
			}
		}
		if _, held := h.Held(key); held {
			t.Fatalf("%s is held after its release", key)
		}
	}
	if _, kept := h.Latest(strconv.Itoa(99 - keptHandles)); kept {
		t.Error("an old object is kept")
	}
	if got, held := h.Held("held"); !held || got != -1 {
		t.Errorf("the held object is %d, %v", got, held)
	}
}
