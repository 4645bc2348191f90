package library

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"strings"
)

// PackageJSON returns a package.json that depends on the packages of a lock.
func (l Lock) PackageJSON() []byte {
	dependencies := map[string]string{}
	for _, p := range l.Packages() {
		dependencies[p.Name] = p.Version
	}
	project := map[string]any{"private": true, "type": "module", "dependencies": dependencies}
	text, _ := json.MarshalIndent(project, "", "  ") // these values can always be encoded
	return append(text, '\n')
}

func installWithNPM(ctx context.Context, s *site) ([]string, error) {
	if err := s.write(File{"package.json", s.PackageJSON()}); err != nil {
		return nil, err
	}
	if s.Package != "" {
		if err := fetchWithNPM(ctx, s); err != nil {
			return nil, err
		}
	}
	command := []string{s.runtime, s.path(s.files[0].Path)}
	return command, s.rehearse(ctx, command)
}

func fetchWithNPM(ctx context.Context, s *site) error {
	// Without --prefix, npm would join a workspace around the cache.
	err := s.run(ctx, nil, "npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--loglevel=error")
	if err != nil {
		return explainNPM(s, err)
	}
	var installed struct{ Version string }
	if err := s.decode(path.Join("node_modules", s.Package, "package.json"), &installed); err != nil {
		return err
	}
	return s.checkVersion(installed.Version) // npm reads 4.1 as a range
}

// explainNPM names the obstacle that the code of npm's error stands for.
func explainNPM(s *site, err error) error {
	switch said := err.Error(); {
	case strings.Contains(said, "code ERESOLVE"):
		return fmt.Errorf("these versions do not accept each other: %s. %s\n%w", listed(s.Packages()), s.adviceToCopy(), err)
	case strings.Contains(said, "code EBADENGINE"):
		return fmt.Errorf("a package needs another version of Node than %s. Put another node first on PATH.\n%w", s.runtime, err)
	}
	return s.unavailable(err)
}
