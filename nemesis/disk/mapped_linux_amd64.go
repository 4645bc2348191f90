package disk

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// This file follows the files that processes change through their memory.

func (c *Control) followMmap(n notification) error {
	if n.Args[3]&unix.MAP_ANONYMOUS != 0 || n.Args[2]&unix.PROT_WRITE == 0 {
		return nil
	}
	t, err := c.find(n.descriptor(n.Args[4]))
	if t == nil {
		return err
	}
	return c.cache.mapFile(t)
}

func (c *Control) followMprotect(n notification) error {
	return c.eachMapped(n, func(t *target, _, _ int64) error { return c.cache.mapFile(t) })
}

func (c *Control) followMsync(n notification) error {
	if n.Args[2]&unix.MS_SYNC == 0 {
		return nil
	}
	return c.eachMapped(n, c.cache.syncRange)
}

// eachMapped calls do for each part of a file that is shared in the memory which the call's first two
// arguments name. from and to are offsets in the file.
func (c *Control) eachMapped(n notification, do func(t *target, from, to int64) error) error {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", n.Thread))
	if err != nil {
		return err
	}
	for line := range strings.Lines(string(text)) {
		_, rest, _ := strings.Cut(line, " ")
		_, path, named := strings.Cut(strings.TrimSuffix(rest, "\n"), " /")
		if !named || rest[3] != 's' {
			continue
		}
		var start, end, offset uint64
		if _, err := fmt.Sscanf(line, "%x-%x %s %x", &start, &end, new(string), &offset); err != nil {
			return fmt.Errorf("read the mappings of process %d: %w", n.Thread, err)
		}
		from := max(start, n.Args[0])
		to := min(end, n.Args[0]+n.Args[1])
		if from >= to {
			continue
		}
		if t, _ := c.target("/"+path, "/"+path); t != nil { // a file that was removed has no target
			if err := do(t, int64(offset+from-start), int64(offset+to-start)); err != nil {
				return err
			}
		}
	}
	return nil
}
