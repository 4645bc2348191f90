package compose

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// Secrets returns the passwords and tokens in the project, together with others. It leaves out switches such as
// NO_AUTH=1, and passwords that repeat the name of a service, a user or a database. Their masks would hide
// numbers and tables in the data.
func (p *Project) Secrets(others ...secret.Set) secret.Set {
	const shortest = 4
	var texts []string
	names := slices.Concat(p.ServiceNames(), allSoftware)
	for _, s := range p.Services {
		if texts = append(texts, settingsOf(s)...); s.Build != nil {
			texts = append(texts, s.Build.Args.ToMapping().Values()...)
		}
		for variable, value := range s.Environment.ToMapping() {
			if namingVariable.MatchString(variable) {
				names = append(names, value)
			}
		}
	}
	for _, s := range p.Project.Secrets {
		text, _ := readText(s.File) // it may come from a variable instead
		texts = append(texts, "SECRET="+cmp.Or(strings.TrimSpace(string(text)), p.Environment[s.Environment]))
	}
	all := secret.Union(append(others, secret.Find(texts, p.Environment.Values()))...)
	return all.Without(func(value string) bool { return len(value) < shortest || slices.Contains(names, value) })
}

var namingVariable = regexp.MustCompile(`^(?:POSTGRES|MYSQL|MARIADB)_(?:USER|DB|DATABASE)$`)
