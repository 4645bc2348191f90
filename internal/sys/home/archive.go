package home

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// pack writes a file or a folder as a tar archive, in which "." names it. It leaves out special files, those that it may
// not read, and those for which wanted returns false.
func pack(w io.Writer, root string, wanted func(path string, info fs.FileInfo) bool) error {
	archive := tar.NewWriter(w)
	real, err := filepath.EvalSymlinks(root)
	if err == nil {
		err = filepath.Walk(real, func(path string, info fs.FileInfo, err error) error {
			name, _ := filepath.Rel(real, path) // the path lies below
			if err == nil && wanted(filepath.Join(root, name), info) {
				err = packFile(archive, path, name, info)
			}
			if name != "." && (errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)) {
				return nil
			}
			return err
		})
	}
	return errors.Join(err, archive.Close())
}

func packFile(archive *tar.Writer, path, name string, info fs.FileInfo) (err error) {
	var target string
	var file *os.File
	switch info.Mode().Type() {
	case fs.ModeDir:
	case fs.ModeSymlink:
		target, err = os.Readlink(path)
	case 0:
		file, err = os.Open(path)
		defer file.Close()
	default:
		return nil
	}
	if err != nil {
		return err
	}
	h, err := tar.FileInfoHeader(info, target)
	if err != nil {
		return err
	}
	h.Name = name
	if err = archive.WriteHeader(h); err == nil && file != nil {
		_, err = io.CopyN(archive, file, h.Size)
	}
	return err
}

// unpack extracts an archive of pack at a path, and never outside it. It replaces each file in one step. If adjust is
// not nil, the files also get the times, modes and owners that it leaves in their headers.
func unpack(r io.Reader, path string, adjust func(*tar.Header)) error {
	var root *os.Root
	var entries []*tar.Header
	for archive := tar.NewReader(r); ; {
		h, err := archive.Next()
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		if adjust != nil {
			adjust(h)
			entries = append(entries, h)
		}
		if h.Name == "." && h.Typeflag != tar.TypeDir {
			path, h.Name = filepath.Dir(path), filepath.Base(path)
		}
		if root == nil {
			if err := os.MkdirAll(path, 0o700); err != nil {
				return err
			}
			if root, err = os.OpenRoot(path); err != nil {
				return err
			}
			defer root.Close()
		}
		if err := unpackFile(root, h, archive); err != nil {
			return err
		}
	}
	var err error
	for _, h := range slices.Backward(entries) { // a folder gets its time after its files are written
		_ = root.Lchown(h.Name, h.Uid, h.Gid) // an engine may not have these ids, and the file then belongs to its root
		if h.Typeflag != tar.TypeSymlink {
			err = errors.Join(err, root.Chmod(h.Name, h.FileInfo().Mode()), root.Chtimes(h.Name, h.ModTime, h.ModTime))
		}
	}
	return err
}

func unpackFile(root *os.Root, h *tar.Header, content io.Reader) (err error) {
	mode, next := h.FileInfo().Mode().Perm(), filepath.Join(filepath.Dir(h.Name), "."+rand.Text())
	switch h.Typeflag {
	case tar.TypeDir:
		return root.MkdirAll(h.Name, mode|0o700)
	case tar.TypeSymlink:
		err = root.Symlink(h.Linkname, next)
	default:
		var f *os.File
		if f, err = root.OpenFile(next, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode); err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		err = errors.Join(err, f.Close())
	}
	if err == nil {
		err = root.Rename(next, h.Name)
	}
	if err != nil {
		_ = root.Remove(next) // it may not exist
	}
	return err
}
