package library

import "context"

// installScript fetches nothing, because the adapter uses the programs of this machine.
func installScript(ctx context.Context, s *site) ([]string, error) {
	command := []string{s.runtime, s.path(s.files[0].Path)}
	return command, s.rehearse(ctx, command)
}
