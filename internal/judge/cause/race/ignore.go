package race

import (
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// ignoreAdvice returns a sentence that tells how to accept a harmless difference, with a space before it, or "".
func (e *evidence) ignoreAdvice(c *cause) string {
	names := e.Ignorable()
	mayBeHarmless := c.flaw == unknown || c.flaw == writeAfterRefusal || c.flaw == refusalIgnored
	if names == nil || !mayBeHarmless {
		return ""
	}
	return " If the difference does no harm, add `--ignore " + shell.Quote(strings.Join(names, ",")) + "`."
}
