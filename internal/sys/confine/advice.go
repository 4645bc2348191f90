package confine

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/sourcetree"
)

// This file tells the user where a foreign address comes from.

// advice names the settings that have a destination, and says what to do. It has no full stop at its end.
func (f *Fence) advice(s Subject, to destination) string {
	const mostPlaces = 3
	mention := regexp.MustCompile(fmt.Sprintf(`(?im)[:=,]\s*["']?%d\b`, to.address.Port()))
	if to.path != "" {
		mention = regexp.MustCompile(regexp.QuoteMeta(filepath.Dir(to.path)) + `\b`)
	}
	places := slices.Concat(variablesWith(mention, s.Env), linesWith(mention, f.options.Dir))
	advice := "No variable and no file names that address, so it may be a library's default. Give the program a placeholder such as {url} in its place"
	if places != nil {
		named := strings.Join(places[:min(len(places), mostPlaces)], ", ")
		advice = "The address may come from " + named + ". Replace it under env with a placeholder such as {url}"
	}
	if to.path != "" {
		return advice
	}
	host := to.address.Addr().String()
	if to.address.Addr().IsLoopback() {
		host = "localhost"
	}
	return fmt.Sprintf("%s, or allow it with --allow-host %s:%d", advice, host, to.address.Port())
}

// variablesWith names the variables whose last value matches. It returns no value, which may have a password.
func variablesWith(mention *regexp.Regexp, env []string) (places []string) {
	var seen []string
	for _, entry := range slices.Backward(env) {
		name, _, _ := strings.Cut(entry, "=")
		if !slices.Contains(seen, name) && mention.MatchString(entry) {
			places = append(places, "the variable "+name)
		}
		seen = append(seen, name)
	}
	return places
}

var settingsFile = regexp.MustCompile(`^\.env|\.(env|ya?ml|properties|json|toml|ini|conf|xml|py|[cm]?[jt]s|rb|go|java|kt|php)$`)

// linesWith returns FILE:LINE for the first match in each of a project's files, those nearest to the top first.
func linesWith(mention *regexp.Regexp, dir string) (places []string) {
	const mostFiles, largest = 5000, 256 << 10
	project := os.DirFS(dir)
	read := 0
	for file := range sourcetree.Files(project) {
		if !settingsFile.MatchString(filepath.Base(file)) {
			continue
		}
		read++
		if read > mostFiles {
			break
		}
		info, err := fs.Stat(project, file)
		if err != nil || !info.Mode().IsRegular() || info.Size() > largest {
			continue
		}
		text, _ := fs.ReadFile(project, file) // what cannot be read names nothing
		if at := mention.FindIndex(text); at != nil {
			line := 1 + strings.Count(string(text[:at[1]]), "\n")
			places = append(places, fmt.Sprintf("%s:%d", file, line))
		}
	}
	return places
}
