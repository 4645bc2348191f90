package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
)

// cache stands for the kernel's page cache: it knows which changes of files are not on the disk yet.
// Writes go to the real files. The cache keeps what they replace, so that it can undo them.
type cache struct {
	mu     sync.Mutex
	dirty  map[fileID]*dirtyFile
	synced int64  // files that were synced after a write
	used   bool   // a file in the data folder was written to
	stray  string // a file elsewhere that was written to, or ""
	err    error  // why a write could not be followed
}

// fileID identifies a file whatever its name is.
type fileID struct{ device, inode uint64 }

func idOf(info os.FileInfo) fileID {
	s := info.Sys().(*syscall.Stat_t)
	return fileID{uint64(s.Dev), s.Ino}
}

// dirtyFile is a file that was written to since its last sync.
type dirtyFile struct {
	file    *os.File // follows it through renames
	name    string   // within the data folder
	size    int64    // on the disk
	blocks  map[int64][]byte
	written int64 // bytes
}

// blockSize is the unit in which a dirtyFile keeps old contents, by their offset.
const blockSize = 4096

// atEnd is the offset of a write that appends.
const atEnd = -1

// write records that length bytes are about to be written to a file. open opens the file for
// reading and writing.
func (c *cache) write(info os.FileInfo, name string, open func() (*os.File, error), offset, length int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.used = true
	d := c.dirty[idOf(info)]
	if d == nil {
		file, err := open()
		if err != nil {
			return err
		}
		if c.dirty == nil {
			c.dirty = map[fileID]*dirtyFile{}
		}
		c.forget((*dirtyFile).removed)
		d = &dirtyFile{file: file, size: info.Size(), blocks: map[int64][]byte{}}
		c.dirty[idOf(info)] = d
	}
	d.name, d.written = name, d.written+length
	d.size = min(d.size, info.Size()) // a truncation counts as durable
	if offset == atEnd {
		return nil
	}
	for at := offset - offset%blockSize; at < min(offset+length, d.size); at += blockSize {
		if d.blocks[at] != nil {
			continue
		}
		block := make([]byte, blockSize)
		n, err := d.file.ReadAt(block, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		d.blocks[at] = block[:n]
	}
	return nil
}

// bypass records that a file is changed in a way that the cache cannot undo.
func (c *cache) bypass(path string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stray = cmp.Or(c.stray, path)
}

// fail records that the cache has missed a write, so that it can no longer lose power correctly.
func (c *cache) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
}

// sync records that a file is on the disk.
func (c *cache) sync(id fileID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.dirty[id]; d != nil {
		c.synced++
		d.file.Close()
		delete(c.dirty, id)
	}
}

// forget removes the files that meet a condition. The caller must hold mu.
func (c *cache) forget(condition func(*dirtyFile) bool) {
	for id, d := range c.dirty {
		if condition(d) {
			d.file.Close()
			delete(c.dirty, id)
		}
	}
}

func always(*dirtyFile) bool { return true }

func (d *dirtyFile) removed() bool {
	info, err := d.file.Stat()
	return err == nil && unnamed(info)
}

// unnamed reports whether a file is in no folder, so that it ends with its last descriptor.
func unnamed(info os.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink == 0 }

// undo gives the file the contents that are on the disk.
func (d *dirtyFile) undo() error {
	info, err := d.file.Stat()
	if err != nil {
		return err
	}
	for at, block := range d.blocks {
		if _, err := d.file.WriteAt(block, at); err != nil {
			return err
		}
	}
	return d.file.Truncate(min(d.size, info.Size()))
}

// WriteBack makes everything durable that was written so far.
func (c *Control) WriteBack() {
	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()
	c.cache.forget(always)
}

// Loss is what a power failure did.
type Loss struct {
	Files  []LostWrites // the largest loss first
	Synced int64        // how often a file was synced after a write, since [New] or the last failure
}

// LostWrites are the writes to one file since its last sync.
type LostWrites struct {
	Name  string // within Options.Data
	Bytes int64
}

// LosePower undoes all writes to the files in Options.Data since each file's last sync. Changes
// of folders stay, and so do truncations. No process of the control may be running. It returns an
// error if the processes have written only outside that folder, or only through mapped memory.
func (c *Control) LosePower() (Loss, error) {
	if c.options.Data == "" {
		return Loss{}, errors.New("it was started without a record of its writes")
	}
	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()
	defer c.cache.forget(always)
	if c.cache.err != nil {
		return Loss{}, fmt.Errorf("a write could not be followed: %w", c.cache.err)
	}
	if !c.cache.used && c.cache.stray != "" {
		return Loss{}, fmt.Errorf("it cannot lose anything, because it writes %s outside its data folder or through mapped memory: let it keep its data in {dir}", c.cache.stray)
	}
	c.cache.forget((*dirtyFile).removed)
	loss := Loss{Synced: c.cache.synced}
	c.cache.synced = 0
	for _, d := range c.cache.dirty {
		if err := d.undo(); err != nil {
			return Loss{}, fmt.Errorf("undo the writes to %s: %w", d.name, err)
		}
		loss.Files = append(loss.Files, LostWrites{d.name, d.written})
	}
	slices.SortFunc(loss.Files, func(a, b LostWrites) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	return loss, nil
}
