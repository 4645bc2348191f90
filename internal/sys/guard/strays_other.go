//go:build !linux

package guard

// EndStrays does nothing: this system does not show the environment of processes.
func EndStrays(string) {}
