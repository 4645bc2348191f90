package replicas

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Logs has the output of the copies and the commands, by the name of its file.
type Logs map[string]string

// Logs returns the output so far, under the current names of the copies. A story must have been played.
func (p *Player) Logs() Logs { return p.session.logs() }

// logs hides secrets a second time, because a copy may print a token before lockcheck knows that it is secret.
func (s *session) logs() Logs {
	const most = 1 << 20
	all := Logs{}
	for name, text := range s.rig.Tails(most) {
		if i := slices.IndexFunc(s.copies, func(r *replica) bool { return r.LogName() == name }); i >= 0 {
			name = "copy-" + s.copies[i].name
		}
		if text != "" {
			all[name+".log"] = secret.HideFields(s.rig.Hide(text))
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
