package patch

// cutter cuts one direction of a connection into frames.
type cutter struct {
	size    func(data []byte) int // see syntax.frameSize
	kept    []byte                // the beginning of a frame
	surplus int                   // how many bytes of a long frame are still to be skipped
}

func (c *cutter) isBetweenFrames() bool { return len(c.kept) == 0 && c.surplus == 0 }

// cut calls use with each frame that data completes. Of a frame above limit, use gets only the first limit bytes.
// use must not retain the frame.
func (c *cutter) cut(data []byte, limit int, use func(frame []byte)) {
	if len(c.kept) > 0 {
		c.kept = append(c.kept, data...)
		data = c.kept
	}
	rest := data
	for {
		skipped := min(c.surplus, len(rest))
		c.surplus -= skipped
		rest = rest[skipped:]
		size := c.size(rest)
		wanted := min(size, limit)
		if size == 0 || len(rest) < wanted {
			break
		}
		use(rest[:wanted])
		c.surplus = size - wanted
		rest = rest[wanted:]
	}
	c.kept = append(c.kept[:0], rest...)
}
