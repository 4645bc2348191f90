package library

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
)

// inventoryFile has the size of each file of an installation, by its path. Cleaners of caches remove single files.
const inventoryFile = "inventory.json"

func (s *site) writeInventory() error {
	sizes := map[string]int64{}
	err := fs.WalkDir(os.DirFS(s.dir), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "__pycache__": // Python rewrites it
			return fs.SkipDir
		case entry.IsDir(), path == commandFile:
			return nil
		}
		info, err := entry.Info()
		if err == nil {
			sizes[path] = info.Size()
		}
		return err
	})
	if err != nil {
		return err
	}
	text, _ := json.Marshal(sizes) // these values can always be encoded
	return s.write(File{inventoryFile, text})
}

// checkInventory returns an error unless the folder has each file that the installation left, at its size.
func (s *site) checkInventory() error {
	var sizes map[string]int64
	if err := s.decode(inventoryFile, &sizes); err != nil {
		return err
	}
	for path, size := range sizes {
		info, err := os.Lstat(s.path(path))
		if err != nil {
			return err
		}
		if info.Size() != size {
			return fmt.Errorf("%s has changed", s.path(path))
		}
	}
	return nil
}
