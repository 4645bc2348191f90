package library

import (
	"context"
	"encoding/json"
	"os"
	"path"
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
		return s.unavailable(err)
	}
	text, err := os.ReadFile(s.path(path.Join("node_modules", s.Package, "package.json")))
	if err != nil {
		return err
	}
	var installed struct{ Version string }
	if err := json.Unmarshal(text, &installed); err != nil {
		return err
	}
	return s.checkVersion(installed.Version) // npm reads 4.1 as a range
}
