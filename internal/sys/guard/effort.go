package guard

import "time"

// Effort is what some processes ask of the processors.
type Effort struct {
	Used     time.Duration // processor time so far
	Runnable bool          // a thread is running, or waits for a processor or a disk
}
