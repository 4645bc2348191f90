package starve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"
)

// CPUs are numbers of processors, in ascending order.
//
// Deprecated: Limit processor time with a [Group].
type CPUs []int

// CanPin returns nil if threads can be bound to processors on this system.
//
// Deprecated: Limit processor time with a [Group].
func CanPin() error {
	_, err := affinity(0)
	return err
}

// Affinity returns the processors that a thread may run on. 0 is the calling thread.
//
// Deprecated: Limit processor time with a [Group].
func Affinity(tid int) (CPUs, error) { return affinity(tid) }

// SetAffinity binds a thread to processors. 0 is the calling thread.
//
// Deprecated: Limit processor time with a [Group].
func SetAffinity(tid int, cpus CPUs) error { return setAffinity(tid, cpus) }

// Yields returns an error if the scheduler prefers a thread to those of this program.
//
// Deprecated: Limit processor time with a [Group].
func Yields(tid int) error { return yields(tid) }

// Threads returns the threads of a process, or none if it is gone.
//
// Deprecated: Limit processor time with a [Group].
func Threads(pid int) ([]int, error) {
	if err := CanPin(); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil && !Gone(err) {
		return nil, err
	}
	var tids []int
	for _, e := range entries {
		if tid, err := strconv.Atoi(e.Name()); err == nil {
			tids = append(tids, tid)
		}
	}
	return tids, nil
}

// Anywhere lets the processes of [StartBurners] run on all processors.
//
// Deprecated: Use [StartBurner].
const Anywhere = -1

// Burners are processes that use up processor time.
//
// Deprecated: Use [Burner].
type Burners struct{ all []*Burner }

// StartBurners starts n burners on one processor, or [Anywhere]. The caller must call Close,
// even after an error.
//
// Deprecated: Use [StartBurner].
func StartBurners(ctx context.Context, n, cpu int) (*Burners, error) {
	b := &Burners{}
	for range n {
		one, err := StartBurner(ctx)
		if err != nil {
			return b, err
		}
		b.all = append(b.all, one)
		if cpu == Anywhere {
			continue
		}
		tids, err := Threads(one.PID())
		for _, tid := range tids {
			err = errors.Join(err, setAffinity(tid, CPUs{cpu}))
		}
		if err != nil {
			return b, err
		}
	}
	return b, nil
}

// PIDs returns the process ids.
func (b *Burners) PIDs() (pids []int) {
	for _, one := range b.all {
		pids = append(pids, one.PID())
	}
	return pids
}

// Used returns the processor time of all burners.
func (b *Burners) Used() (sum time.Duration, err error) {
	for _, one := range b.all {
		used, err := one.Used()
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}

// Close ends the burners. It may be called repeatedly.
func (b *Burners) Close(ctx context.Context) (err error) {
	for _, one := range b.all {
		err = errors.Join(err, one.Close(ctx))
	}
	return err
}
