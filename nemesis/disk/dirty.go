package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
)

// dirtyFile is a file that may differ from what is on the disk.
type dirtyFile struct {
	file    *os.File // follows it through renames
	name    string   // within the data folder
	size    int64    // on the disk
	blocks  map[int64][]byte
	written int64 // bytes of the changes that are not vague
	vague   bool  // only a comparison tells how many bytes were changed
	mapped  bool  // it can change at any time, so blocks has all of it
}

// blockSize is the unit in which a dirtyFile keeps old contents, by their offset.
const blockSize = 4096

// mostMapped limits the size of a mapped file, which is read at each of its syncs.
const mostMapped = 64 << 20

// keep saves the blocks between two offsets that are not saved yet.
func (d *dirtyFile) keep(from, to int64) error {
	if d.mapped && d.size > mostMapped {
		return fmt.Errorf("it writes through memory to %s, which has more than %d MiB", d.name, mostMapped>>20)
	}
	for at := from - from%blockSize; at < min(to, d.size); at += blockSize {
		if d.blocks[at] != nil {
			continue
		}
		block, err := d.read(at)
		if err != nil {
			return err
		}
		d.blocks[at] = block
	}
	return nil
}

func (d *dirtyFile) read(at int64) ([]byte, error) {
	block := make([]byte, blockSize)
	n, err := d.file.ReadAt(block, at)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return block[:n], err
}

// settle records that a part of a mapped file is on the disk. If its size has changed, all of it is.
func (d *dirtyFile) settle(from, to int64) error {
	info, err := d.file.Stat()
	if err != nil {
		return err
	}
	if info.Size() != d.size {
		from, to, d.size = 0, info.Size(), info.Size()
		clear(d.blocks)
	}
	for at := from - from%blockSize; at < min(to, d.size); at += blockSize {
		delete(d.blocks, at)
	}
	d.written = 0
	return d.keep(from, to)
}

func (d *dirtyFile) removed() bool {
	info, err := d.file.Stat()
	return err == nil && unnamed(info)
}

// undo gives the file the contents that are on the disk, and returns how many bytes that loses.
func (d *dirtyFile) undo() (lost int64, err error) {
	info, err := d.file.Stat()
	if err != nil {
		return 0, err
	}
	size := min(d.size, info.Size())
	differing := info.Size() - size
	for at, block := range d.blocks {
		now, err := d.read(at)
		if err != nil {
			return 0, err
		}
		before := differing
		for i := range min(int64(len(block)), int64(len(now)), size-at) {
			if block[i] != now[i] {
				differing++
			}
		}
		if differing == before {
			continue
		}
		if _, err := d.file.WriteAt(block, at); err != nil {
			return 0, err
		}
	}
	if lost = d.written; d.vague {
		lost = max(lost, differing)
	}
	return lost, d.file.Truncate(size)
}
