package starve

import (
	"fmt"

	"golang.org/x/sys/unix"
)

func affinity(tid int) (cpus CPUs, err error) {
	var set unix.CPUSet
	if err := unix.SchedGetaffinity(tid, &set); err != nil {
		return nil, fmt.Errorf("affinity of thread %d: %w", tid, err)
	}
	for cpu := 0; len(cpus) < set.Count(); cpu++ {
		if set.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return cpus, nil
}

func setAffinity(tid int, cpus CPUs) error {
	var set unix.CPUSet
	for _, cpu := range cpus {
		set.Set(cpu)
	}
	if err := unix.SchedSetaffinity(tid, &set); err != nil {
		return fmt.Errorf("bind thread %d to processors %v: %w", tid, cpus, err)
	}
	return nil
}

func yields(tid int) error {
	its, err := unix.SchedGetAttr(tid, 0)
	if err != nil {
		return fmt.Errorf("scheduling of thread %d: %w", tid, err)
	}
	ours, err := unix.SchedGetAttr(0, 0)
	switch {
	case err != nil:
		return err
	case its.Policy == unix.SCHED_FIFO || its.Policy == unix.SCHED_RR || its.Policy == unix.SCHED_DEADLINE:
		return fmt.Errorf("thread %d has a real-time scheduling policy", tid)
	case its.Nice < ours.Nice:
		return fmt.Errorf("thread %d has nice value %d, and this program has %d", tid, its.Nice, ours.Nice)
	}
	return nil
}
