package explain

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// decidingRead returns the first read in a window whose result the other request changes. calls are those of the
// failed story, and harmless has their results if the hold comes before the window. Usually that read opens the window.
// But the opening call may only take the snapshot for a later read, or be sent together with it.
// Without such a read, decidingRead returns the opening call.
func decidingRead(calls servicelog.Calls, window servicelog.Window, harmless map[servicelog.Place]uint32) servicelog.Place {
	opens := calls.At(window.Opens)
	if opens == nil || slices.Contains([]servicelog.Role{servicelog.Writes, servicelog.Commits, servicelog.Unlocks}, opens.Role) {
		return window.Opens
	}
	for _, c := range calls[slices.Index(calls, opens):] {
		otherwise := harmless[c.Place()]
		isChanged := c.Result != 0 && otherwise != 0 && c.Result != otherwise
		mayHideChange := c == opens && c.Generated
		if c.Role == servicelog.Reads && (isChanged || mayHideChange) {
			return c.Place()
		}
		if c.Place() == window.Closes {
			break
		}
	}
	return window.Opens
}
