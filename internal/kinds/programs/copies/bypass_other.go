//go:build !linux

package copies

// remotePorts finds no connections on this system. Only missing traffic shows a bypass here.
func remotePorts([]int) []int { return nil }
