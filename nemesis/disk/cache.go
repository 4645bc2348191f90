package disk

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"sync"
	"syscall"
)

// cache stands for the kernel's page cache: it knows which changes of files are not on the disk yet.
// Writes go to the real files. The cache keeps what they replace, so that it can undo them.
type cache struct {
	mu       sync.Mutex
	dirty    map[fileID]*dirtyFile
	bypassed map[fileID]bool // files elsewhere, or without a name, that were changed and not synced
	synced   int64           // files that were synced after a write
	used     bool            // a file in the data folder was written to
	stray    string          // a file elsewhere that was written to, or ""
	err      error           // why a write or a sync could not be followed
}

// fileID identifies a file whatever its name is.
type fileID struct{ device, inode uint64 }

func idOf(info os.FileInfo) fileID {
	s := info.Sys().(*syscall.Stat_t)
	return fileID{uint64(s.Dev), s.Ino}
}

// target is a regular file that a call names.
type target struct {
	info     os.FileInfo
	inside   bool   // it is in the data folder
	name     string // within that folder, or else its path
	opens    string // a path by which it can be opened now
	standard bool   // the call names it as standard output or error, so it may be just a log
}

// change is what a call is about to do to a file.
type change struct {
	offset, length int64
	flags          uint32 // of this write alone, as in pwritev2
	vague          bool   // length is only a limit
	inPlace        bool   // it is no write, so the descriptor's flags do not apply
	durable        bool   // the call syncs it
}

// wholeFile is a change of any part of a file.
var wholeFile = change{length: math.MaxInt64, vague: true, inPlace: true}

// write records a change.
func (c *cache) write(t *target, w change) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, err := c.touch(t)
	switch {
	case err != nil:
		return err
	case w.durable && d != nil && d.mapped:
		return fmt.Errorf("it writes to %s both through memory and with O_DSYNC", t.name)
	case w.durable:
		return c.settle(idOf(t.info))
	case d == nil:
		return nil
	case w.vague:
		d.vague = true
	default:
		d.written += w.length
	}
	return d.keep(w.offset, w.offset+w.length)
}

// mapFile records that a file can change through memory from now on.
func (c *cache) mapFile(t *target) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	d, err := c.touch(t)
	if d == nil {
		return err
	}
	d.mapped, d.vague = true, true
	return d.keep(0, d.size)
}

// touch returns the record of a file that is about to change, or nil if it is not in the data folder.
// The caller must hold mu.
func (c *cache) touch(t *target) (*dirtyFile, error) {
	if c.dirty == nil {
		c.dirty, c.bypassed = map[fileID]*dirtyFile{}, map[fileID]bool{}
	}
	id := idOf(t.info)
	d := c.dirty[id]
	if d == nil && !t.inside {
		if c.bypassed[id] = true; !unnamed(t.info) {
			c.stray = cmp.Or(c.stray, t.name)
		}
		return nil, nil
	}
	if d == nil {
		file, err := os.OpenFile(t.opens, os.O_RDWR, 0)
		if err != nil {
			return nil, err
		}
		if t.info.Size() == 0 { // it may have got the number of a file that was removed
			delete(c.bypassed, id)
		}
		c.forget((*dirtyFile).removed)
		d = &dirtyFile{file: file, size: t.info.Size(), blocks: map[int64][]byte{}}
		c.dirty[id] = d
	}
	c.used = c.used || !t.standard
	d.name, d.size = t.name, min(d.size, t.info.Size()) // a truncation counts as durable
	return d, nil
}

// fail records that the cache has missed a write or a sync, so that it can no longer lose power correctly.
func (c *cache) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
}

// sync records that a file is on the disk.
func (c *cache) sync(id fileID) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.settle(id)
}

// syncRange records that a part of a mapped file is on the disk. Of any other file, all is.
func (c *cache) syncRange(t *target, from, to int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d := c.dirty[idOf(t.info)]; d != nil && d.mapped {
		c.synced++
		return d.settle(from, to)
	}
	return c.settle(idOf(t.info))
}

// settle is sync for a caller that holds mu.
func (c *cache) settle(id fileID) error {
	delete(c.bypassed, id)
	d := c.dirty[id]
	if d == nil {
		return nil
	}
	if c.synced++; d.mapped {
		return d.settle(0, math.MaxInt64)
	}
	d.file.Close()
	delete(c.dirty, id)
	return nil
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

// clear removes all files. The caller must hold mu.
func (c *cache) clear() {
	c.forget(func(*dirtyFile) bool { return true })
	clear(c.bypassed)
}

// unnamed reports whether a file is in no folder, so that it ends with its last descriptor.
func unnamed(info os.FileInfo) bool { return info.Sys().(*syscall.Stat_t).Nlink == 0 }

// WriteBack makes everything durable that was written so far.
func (c *Control) WriteBack() {
	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()
	c.cache.forget(func(d *dirtyFile) bool { return !d.mapped })
	clear(c.cache.bypassed)
	for _, d := range c.cache.dirty {
		c.cache.err = cmp.Or(c.cache.err, d.settle(0, math.MaxInt64))
	}
}

// movedIn returns an error if a file in a folder has changes from before it was there, which were not
// synced. The caller must hold mu.
func (c *cache) movedIn(folder string) error {
	if len(c.bypassed) == 0 {
		return nil
	}
	return fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Size() > 0 && c.bypassed[idOf(info)] {
			return fmt.Errorf("it wrote %s before that file was in its data folder, and did not sync it", name)
		}
		return err
	})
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
// error, and undoes nothing, if a write or a sync could not be followed, or if the processes have
// written only outside that folder.
func (c *Control) LosePower() (Loss, error) {
	if c.options.Data == "" {
		return Loss{}, errors.New("it was started without a record of its writes")
	}
	c.cache.mu.Lock()
	defer c.cache.mu.Unlock()
	defer c.cache.clear()
	if err := cmp.Or(c.cache.err, c.cache.movedIn(c.options.Data)); err != nil {
		return Loss{}, fmt.Errorf("its writes and syncs cannot be followed: %w", err)
	}
	if !c.cache.used && c.cache.stray != "" {
		return Loss{}, fmt.Errorf("it cannot lose anything, because it writes %s outside its data folder: let it keep its data in {dir}", c.cache.stray)
	}
	c.cache.forget((*dirtyFile).removed)
	loss := Loss{Synced: c.cache.synced}
	c.cache.synced = 0
	for _, d := range c.cache.dirty {
		lost, err := d.undo()
		if err != nil {
			return Loss{}, fmt.Errorf("undo the writes to %s: %w", d.name, err)
		}
		if lost > 0 {
			loss.Files = append(loss.Files, LostWrites{d.name, lost})
		}
	}
	slices.SortFunc(loss.Files, func(a, b LostWrites) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	return loss, nil
}
