package guard

// WaitsForTimeOfDay returns false, because this system does not show the calls of threads.
func WaitsForTimeOfDay([]int) bool { return false }
