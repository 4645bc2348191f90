package services

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

// This file decides how many lanes a program may have.

const (
	mostLanes          = 16 // limits --parallel, because each lane has servers of its own
	mostLanesByDefault = 4
)

// lanesFor returns how many stories should run at a time on so many cores, regardless of mostLanes.
func lanesFor(c *program.Config, cores int) int {
	perCore := rulesOf(c).lanesPerCore
	switch {
	case perCore == 0:
		return 1
	case c.Parallel > 0:
		return c.Parallel
	case c.Reset != "": // all lanes would reset the same store
		return 1
	case c.Browse, c.BasePort != 0:
		return 1
	case c.Contained() && !c.Records(): // each lane runs all services of the compose file, and only an application measures them
		return 2
	}
	return min(mostLanesByDefault, max(1, int(perCore*float64(cores))))
}

// checkSharing returns why an application can have only one lane, whatever --parallel says, or nil.
// unreadStore is from execute.Executor.UnreadStore.
func checkSharing(c *program.Config, unreadStore string) error {
	switch {
	case c.Browse:
		return errors.New("--browse records only once")
	case c.Reset != "":
		return errors.New("--reset may reset the data of all lanes")
	case c.BasePort != 0:
		return errors.New("all lanes would need the port of --base-port")
	case len(c.Mocks) > 0 && !c.Contained():
		return fmt.Errorf("all lanes would share the mock of --%s", program.MockField)
	case unreadStore != "":
		return fmt.Errorf("lockcheck cannot restore the data in %s", unreadStore)
	}
	return nil
}

var localAddress = regexp.MustCompile(`(localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]):[1-9]\d*`)

// fixedAddress returns an address with a fixed port on this machine that the commands or the variables name, or "".
func fixedAddress(c *program.Config) string {
	if c.Contained() { // each lane has its own network
		return ""
	}
	return localAddress.FindString(strings.Join(slices.Concat(c.Texts(), c.Env), " "))
}

// checkMemory returns an error unless another lane of a size fits. Both numbers are bytes, and 0 means not known.
func checkMemory(size, available int64) error {
	const margin = 2 // for the tests, and for copies that grow
	switch {
	case size <= 0 || available == 0:
		return errors.New("this system does not tell whether it has memory for one. If it has, set --parallel")
	case available < margin*size:
		return fmt.Errorf("a lane needs %d MB and as much in reserve, and only %d MB are available", size>>20, available>>20)
	}
	return nil
}
