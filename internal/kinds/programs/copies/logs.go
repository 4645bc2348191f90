package copies

import (
	"fmt"
	"path/filepath"

	"github.com/lockcheck/lockcheck/internal/sys/logfile"
)

// openLog opens a log file in the run's folder. The file stays open until the run ends.
func (p *player) openLog(name string) (*logfile.File, error) {
	f, err := logfile.Open(filepath.Join(p.logs, name+".log"))
	if err != nil {
		return nil, err
	}
	p.cleanups = append(p.cleanups, f.Close)
	return f, nil
}

// keep hides the secrets in a line, adds it to a log, and returns it. The log has the time of its
// arrival, as the diagram shows it.
func (p *player) keep(line string, l *logfile.File) string {
	line = p.secrets.Hide(line)
	fmt.Fprintf(l, "%9.1f  %s\n", p.now().Seconds()*1e3, line) // a full disk must not block the program
	return line
}
