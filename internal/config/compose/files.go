package compose

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"
	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
)

// compose-go writes its warnings to the global logger, and some of them quote values.
func init() { logrus.SetOutput(io.Discard) }

// In returns the compose file that Docker Compose would choose in a folder.
func In(dir string) (path string, found bool) {
	for _, name := range cli.DefaultFileNames {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name), true
		}
	}
	return "", false
}

var topLevelField = regexp.MustCompile(`(?m)^["']?(?:services|include)["']?\s*:`)

// IsFile reports whether a file is a compose file. It looks at the top-level fields, or at the name of an empty file.
func IsFile(path string) bool {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return false // a pipe can be read only once
	}
	text, _ := readText(path) // whoever reads the file reports the error
	if len(bytes.TrimSpace(text)) == 0 {
		return slices.Contains(cli.DefaultFileNames, filepath.Base(path))
	}
	var fields map[string]any
	return topLevelField.Match(text) || yaml.Unmarshal(text, &fields) == nil && fields["services"] != nil
}

func readText(path string) ([]byte, error) {
	file, err := document.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return document.Text(file)
}

// files are the paths of compose files. Later ones override earlier ones.
type files []string

// loadHere reads the files as Docker Compose does. The default file of a folder brings its override file.
func loadHere(ctx context.Context, c *program.Compose) (*types.Project, error) {
	named, dir := c.Files, filepath.Dir(c.Files[0])
	if usual, _ := In(dir); len(named) == 1 && named[0] == usual {
		named = nil
	}
	o, err := cli.NewProjectOptions(named, cli.WithWorkingDirectory(dir), cli.WithOsEnv, cli.WithEnvFiles(c.EnvFiles...), cli.WithDotEnv,
		withListedFiles(c.Files[0]), cli.WithDefaultConfigPath, cli.WithDefaultProfiles(c.Profiles...), cli.WithDiscardEnvFile)
	if err != nil {
		return nil, errors.New(secret.Set{}.Hide(quotedLine.ReplaceAllString(err.Error(), "$1")))
	}
	p, err := o.LoadProject(ctx)
	if err == nil {
		if _, disabled := p.DisabledServices[c.Subject]; disabled {
			p, err = p.WithServicesEnabled(c.Subject)
		}
	}
	if err != nil {
		return nil, errors.New(secret.Find(nil, o.Environment.Values()).Hide(files(o.ConfigPaths).explain(err)))
	}
	return p.WithoutUnresolvedOptionalDependencies().WithoutUnnecessaryResources(), nil
}

// withListedFiles follows COMPOSE_FILE if that begins with the chosen file. cli.WithConfigFileEnv would look
// for the files in the working folder.
func withListedFiles(first string) cli.ProjectOptionsFn {
	return func(o *cli.ProjectOptions) error {
		listed := absolute(filepath.Dir(first), filepath.SplitList(o.Environment[consts.ComposeFilePath]))
		if len(o.ConfigPaths) == 0 && len(listed) > 0 && listed[0] == first {
			o.ConfigPaths = listed
		}
		return nil
	}
}

func absolute(dir string, paths []string) (all []string) {
	for _, path := range paths {
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		all = append(all, path)
	}
	return all
}

var (
	// quotedLine matches the errors that quote a line of a .env file, which may have a secret.
	quotedLine = regexp.MustCompile(`(?s)(unterminated quoted value|in variable name) .*`)
	// fieldInError matches the ways in which compose-go names a field.
	fieldInError = regexp.MustCompile(`\b((?:services|volumes|networks|secrets|configs)(?:\.[\w-]+)+)|service "([^"]+)"`)
	unknownField = regexp.MustCompile(`additional properties '([^']+)'`)
	fileInError  = regexp.MustCompile(`^validating .*?: +`)
)

// explain puts the file and the line before an error of compose-go.
func (f files) explain(err error) string {
	for _, path := range f {
		text, _ := readText(path) // err reports a missing file
		if yaml.Unmarshal(text, new(yaml.Node)) == nil {
			continue
		}
		if _, syntax := document.YAML(text); syntax != nil {
			return fmt.Sprintf("%s: %v", document.Place(shorten(path), syntax), syntax)
		}
	}
	message := quotedLine.ReplaceAllString(fileInError.ReplaceAllString(err.Error(), ""), "$1")
	var field []string
	if m := fieldInError.FindStringSubmatch(message); m != nil && m[1] != "" {
		field = strings.Split(m[1], ".")
	} else if m != nil {
		field = []string{"services", m[2]}
	}
	if m := unknownField.FindStringSubmatch(message); m != nil {
		field = append(field, m[1])
	}
	return f.place(field...) + ": " + message
}

// place returns the file and the line of a field, or of the nearest field above it.
func (f files) place(field ...string) string {
	place, deepest := shorten(f[0]), 0
	for _, path := range f {
		var root yaml.Node
		if text, err := readText(path); err != nil || yaml.NewDecoder(bytes.NewReader(text)).Decode(&root) != nil {
			continue
		}
		at := root.Content[0]
		for depth, name := range field {
			key, value := entry(at, name)
			if key == nil {
				break
			}
			if at = value; depth >= deepest {
				place, deepest = fmt.Sprintf("%s:%d", shorten(path), key.Line), depth
			}
		}
	}
	return place
}

// entry looks for a name in a mapping, or in a list of NAME=VALUE.
func entry(in *yaml.Node, name string) (key, value *yaml.Node) {
	for i, n := range in.Content {
		if in.Kind == yaml.MappingNode && i%2 == 0 && n.Value == name {
			return n, in.Content[i+1]
		} else if in.Kind == yaml.SequenceNode && strings.HasPrefix(n.Value, name+"=") {
			return n, n
		}
	}
	return nil, nil
}

// shorten returns a path from the working folder, if it lies below that.
func shorten(path string) string {
	here, _ := os.Getwd() // without it, the path stays as it is
	if short, err := filepath.Rel(here, path); err == nil && filepath.IsLocal(short) {
		return short
	}
	return path
}
