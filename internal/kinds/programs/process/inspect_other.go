//go:build !linux

package process

// RemotePorts finds no connections on this system. Only missing traffic shows a bypass here.
func RemotePorts([]int) []int { return nil }

// Listeners finds no addresses on this system.
func Listeners([]int) []string { return nil }

// HasEnded sees no processes on this system.
func HasEnded(int) bool { return false }

// Runnable sees no threads on this system, so a silent process counts as one that waits.
func Runnable([]int) bool { return false }

// WorkingFolders returns nothing, because only Linux tells them.
func WorkingFolders([]int) []string { return nil }

// Executables returns nothing, because only Linux tells them.
func Executables([]int) []string { return nil }
