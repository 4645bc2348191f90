package guard

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyADeadlineOfTheWallClockIsATimeOfDay(t *testing.T) {
	for name, c := range map[string]struct {
		number int
		args   string
		want   bool
	}{
		"sem_timedwait":    {unix.SYS_FUTEX, "0x7f20 0x189 0x0 0x7ffe 0x0 0xffffffff", true},
		"sem_wait":         {unix.SYS_FUTEX, "0x7f20 0x189 0x0 0x0 0x0 0xffffffff", false},
		"sem_clockwait":    {unix.SYS_FUTEX, "0x7f20 0x89 0x0 0x7ffe 0x0 0xffffffff", false},
		"sleep until":      {unix.SYS_CLOCK_NANOSLEEP, "0x0 0x1 0x7ffe 0x0", true},
		"sleep for":        {unix.SYS_CLOCK_NANOSLEEP, "0x0 0x0 0x7ffe 0x0", false},
		"monotonic sleep":  {unix.SYS_CLOCK_NANOSLEEP, "0x1 0x1 0x7ffe 0x0", false},
		"outside any call": {-1, "0x7ffe 0x7f20", false},
	} {
		if got := endsAtTimeOfDay(fmt.Sprintln(c.number, c.args)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if endsAtTimeOfDay("running\n") {
		t.Error("a running thread waits")
	}
}
