package libraries

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/lab/matrix"
)

const (
	schema      = "lockcheck-libraries/v1"
	resultsFile = "docs/libraries.json"
	pageFile    = "docs/choose.md"

	// These lines enclose the generated part of a page.
	beginMark = "<!-- `make libraries` writes this table. -->\n"
	endMark   = "<!-- End of the table. -->\n"
)

type record struct {
	Schema string `json:"schema"`
	Rows   []Row  `json:"rows"`
}

// Read returns the published rows of the repository in root. A missing file has no rows.
func Read(root string) ([]Row, error) {
	text, err := os.ReadFile(filepath.Join(root, resultsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var r record
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, fmt.Errorf("%s: %w", resultsFile, err)
	}
	if r.Schema != schema {
		return nil, fmt.Errorf("%s: the schema is %q: this version reads %q", resultsFile, r.Schema, schema)
	}
	return r.Rows, nil
}

// Publish adds a row to the results in root, or replaces it, and writes the pages.
// It drops the rows of locks that have left the catalogue.
func Publish(root string, fresh Row) error {
	old, err := Read(root)
	if err != nil {
		return err
	}
	files, err := render(root, pick(append([]Row{fresh}, old...), library.Names()))
	if err != nil {
		return err
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// pick returns the first row with each name, in the order of the names.
func pick(rows []Row, names []string) (picked []Row) {
	for _, name := range names {
		if i := slices.IndexFunc(rows, func(r Row) bool { return r.Name == name }); i >= 0 {
			picked = append(picked, rows[i])
		}
	}
	return picked
}

// render returns the files that show the rows, by their paths inside root.
func render(root string, rows []Row) (map[string]string, error) {
	data, err := json.MarshalIndent(record{schema, rows}, "", "  ")
	if err != nil {
		return nil, err
	}
	page, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return nil, err
	}
	before, rest, _ := strings.Cut(string(page), beginMark)
	_, after, found := strings.Cut(rest, endMark)
	if !found {
		return nil, fmt.Errorf("%s needs the lines %q and %q", pageFile, beginMark, endMark)
	}
	return map[string]string{
		resultsFile: string(data) + "\n",
		pageFile:    before + beginMark + "\n" + table(rows) + "\n" + endMark + after,
	}, nil
}

var signs = map[matrix.Sense]string{matrix.Good: "✓ ", matrix.Bad: "✕ "}

func table(rows []Row) string {
	var b strings.Builder
	b.WriteString("| library | version | lease | pause | partition | lost response | failover |\n|---|---|---|---|---|---|---|\n")
	for _, r := range rows {
		fmt.Fprintf(&b, "| `%s` | %s | %s |", r.Name, cmp.Or(r.Version, "not pinned"), r.leaseWords())
		for _, c := range r.Cells() {
			fmt.Fprintf(&b, " %s%s |", signs[c.Sense], c.Words)
		}
		b.WriteString("\n")
	}
	return b.String()
}

func (r Row) leaseWords() string {
	lease := seconds(time.Duration(r.Lease) * time.Millisecond)
	switch r.Lease {
	case r.TTL:
		return lease
	case 0:
		lease = "none"
	}
	return fmt.Sprintf("%s, run at %s", lease, seconds(time.Duration(r.TTL)*time.Millisecond))
}
