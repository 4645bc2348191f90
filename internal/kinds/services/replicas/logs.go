package replicas

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Logs has the output of the copies and the commands, by the name of its file.
type Logs map[string]string

// Logs takes the output so far, under the current names of the copies. A story must have been played.
// The returned function masks it, which takes long and is seldom needed.
func (p *Player) Logs() func() Logs { return p.session.takeLogs() }

func (s *session) logs() Logs { return s.takeLogs()() }

// takeLogs hides secrets a second time, because a copy may print a token before lockcheck knows that it is secret.
func (s *session) takeLogs() func() Logs {
	most, all := int64(1<<20), Logs{}
	if s.Config.Records() { // an application may have dozens of findings, and its log is mostly about other routes
		most /= 16
	}
	for name, text := range s.rig.Tails(most) {
		if i := slices.IndexFunc(s.copies, func(r *replica) bool { return r.LogName() == name }); i >= 0 {
			name = "copy-" + s.copies[i].name
		}
		if text != "" {
			all[name+".log"] = text
		}
	}
	return sync.OnceValue(func() Logs {
		for name, text := range all {
			all[name] = secret.HideFields(s.rig.Hide(text))
		}
		return all
	})
}

// Save writes the files into a folder.
func (l Logs) Save(dir string) (err error) {
	for name, text := range l {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return err
}
