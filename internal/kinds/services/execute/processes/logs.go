package processes

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
	"github.com/lockcheck/lockcheck/internal/sys/logfile"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Logs has the output of the copies and the commands, by file name.
type Logs map[string]string

// Save writes the files into a folder.
func (l Logs) Save(dir string) (err error) {
	for name, text := range l {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return err
}

// Logs captures the end of each log now. The returned function masks the secrets, which is slow and seldom needed.
// The lines were masked when they were written, but a copy may print a token before lockcheck knows that it is secret.
func (g *Group) Logs() func() Logs {
	all := Logs{}
	most := g.options.LongestLog
	if g.keepsAll {
		most = logfile.Largest
	}
	for name, text := range g.rig.Tails(most) {
		if i := slices.IndexFunc(g.copies, func(c *instance) bool { return c.LogName() == name }); i >= 0 {
			name = "copy-" + g.copies[i].name
		}
		if text != "" {
			all[name+".log"] = text
		}
	}
	return sync.OnceValue(func() Logs {
		for name, text := range all {
			all[name] = secret.HideFields(g.rig.Hide(text))
		}
		return all
	})
}

// Listen writes marker into the log of a copy. The function output returns what the copy has printed since then,
// and what it has appended to its open .log files.
func (g *Group) Listen(name, marker string) (output func() string, err error) {
	const most = 1 << 18
	c := g.find(name)
	log, err := g.rig.Log(c.LogName())
	if err != nil {
		return nil, err
	}
	fmt.Fprintln(log, marker)
	sizes := map[string]int64{}
	for _, path := range guard.OpenFiles(c.Processes()) {
		if info, err := os.Stat(path); err == nil && filepath.Ext(path) == ".log" && !g.options.Config.Contained() {
			sizes[path] = info.Size()
		}
	}
	return func() string {
		parts := strings.Split(log.End(most), marker)
		text := parts[len(parts)-1]
		for _, path := range slices.Sorted(maps.Keys(sizes)) {
			if info, err := os.Stat(path); err == nil && info.Size() > sizes[path] {
				text += logfile.End(path, min(most, info.Size()-sizes[path]))
			}
		}
		return text
	}, nil
}
