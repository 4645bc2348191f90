package replicas

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Logs has the output of the copies and the commands, by the name of its file.
type Logs map[string]string

// Logs returns the output so far, under the current names of the copies. It hides secrets a second time,
// because a copy may print a token before lockcheck knows that it is secret.
func (p *Player) Logs() Logs {
	const most = 1 << 20
	all := Logs{}
	for name, log := range p.logs {
		for _, r := range []*replica{p.a, p.b} {
			if r != nil && p.logs[r.log] == log {
				name = "copy-" + r.name
			}
		}
		if text := log.End(most); text != "" {
			all[name+".log"] = secret.HideFields(p.hide(text))
		}
	}
	return all
}

// Save writes the files into a folder.
func (l Logs) Save(dir string) (err error) {
	for name, text := range l {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return err
}
