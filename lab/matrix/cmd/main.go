// Command cmd writes the results of `lockcheck matrix` into the documentation, given the
// folders with these results. NAME=FOLDER gives the only row of a folder another name.
// `make matrix` runs it.
package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/lab/matrix"
	"github.com/lockcheck/lockcheck/reports"
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: cmd [NAME=]FOLDER...")
		os.Exit(2)
	}
	if err := document("docs", os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "matrix:", err)
		os.Exit(1)
	}
}

// document combines the rows of all folders, and writes them into the pages in docs.
func document(docs string, folders []string) error {
	var all *matrix.Table
	dirs := map[string]string{} // folders of runs, by their name in the table
	for _, folder := range folders {
		name, rest, renamed := strings.Cut(folder, "=")
		if renamed {
			folder = rest
		}
		t, err := matrix.Read(filepath.Join(folder, "matrix.json"))
		if err != nil {
			return err
		}
		if renamed {
			t.Rows[0].Name = name
		}
		for _, r := range t.Rows {
			for _, unit := range r.Units() {
				for _, one := range unit[0].Runs {
					dirs[one.Dir] = filepath.Join(folder, one.Dir)
				}
			}
		}
		if all == nil {
			all = t
			continue
		}
		all.Rows = append(all.Rows, t.Rows...)
	}
	var data bytes.Buffer
	if err := all.JSON(&data); err != nil {
		return err
	}
	page, err := os.ReadFile(filepath.Join(docs, "choose.md"))
	if err != nil {
		return err
	}
	choose, pictures, err := all.Advise(string(page))
	if err != nil {
		return err
	}
	files := map[string][]byte{"matrix.json": data.Bytes(), "choose.md": []byte(choose)}
	for name, r := range pictures {
		if files[name], err = draw(dirs[r.Dir]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	if err := os.RemoveAll(filepath.Join(docs, "runs")); err != nil {
		return err
	}
	if err := os.Mkdir(filepath.Join(docs, "runs"), 0o755); err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(docs, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// draw returns the sequence diagram of a run.
func draw(dir string) ([]byte, error) {
	r, err := run.CheckRun(dir, run.CheckOptions{})
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	err = reports.SVG(&b, r.Events, r.Report(), reports.Options{Service: r.Backend, Resource: r.Resource})
	return b.Bytes(), err
}
