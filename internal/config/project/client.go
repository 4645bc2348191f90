package project

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/config/toolchain"
	"github.com/lockcheck/lockcheck/internal/hooks"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

// Build runs the field build, if there is one, in the file's folder. progress gets the command, and
// output gets what the command prints. Secrets are masked in both.
func (l *Lock) Build(ctx context.Context, progress, output io.Writer) error {
	mayBuildGo := l.build != "" && !hooks.HasLauncher(l.client)
	if mayBuildGo && len(l.hooks) > 0 {
		// Only Go reads these flags. If the build fails with them, the test goes on, and says what it lacks.
		flags := "GOFLAGS=" + strings.Join(append(strings.Fields(os.Getenv("GOFLAGS")), hooks.GoFlags(l.hooks)...), " ")
		if toolchain.Build(ctx, l.build, l.dir(), l.Secrets(), progress, io.Discard, flags) == nil {
			return nil
		}
	}
	if err := toolchain.Build(ctx, l.build, l.dir(), l.Secrets(), progress, output); err != nil {
		return l.wrong(settings.BuildField, err)
	}
	return nil
}

// Secrets returns those in the file's commands and in the environment.
func (l *Lock) Secrets() secret.Set {
	texts := slices.Concat(shell.Script(l.build), l.client)
	for _, v := range l.variants {
		texts = append(texts, v.Args...)
	}
	if l.Server != nil {
		texts = append(texts, l.Server.Texts()...)
	}
	return secret.Find(texts, os.Environ())
}

// Client returns the client's command for the working folder: a word that names a file in the
// file's folder becomes the path of that file. Call it after [Lock.Build].
func (l *Lock) Client(ctx context.Context) ([]string, error) {
	command := slices.Clone(l.client)
	if strings.ContainsRune(command[0], filepath.Separator) && !filepath.IsAbs(command[0]) {
		command[0] = l.path(command[0])
	}
	l.findFiles(command[1:])
	if err := toolchain.Installed(command[0]); err != nil {
		return nil, l.wrong(settings.ClientField, err)
	}
	command[0] = toolchain.BehindShim(ctx, command[0], l.dir())
	return command, nil
}

// findFiles replaces each argument that names a file in the file's folder by its path from the working folder.
func (l *Lock) findFiles(args []string) {
	for i, word := range args {
		if l.exists(word) {
			args[i] = l.path(word)
		}
	}
}

// Written returns the client's command as the file has it.
func (l *Lock) Written() []string { return slices.Clone(l.client) }

// Builds reports whether [Lock.Build] builds the client with this command, which may be as written
// or as [Lock.Client] returns it.
func (l *Lock) Builds(ctx context.Context, command []string) bool {
	if l.build == "" {
		return false
	}
	if slices.Equal(command, l.client) {
		return true
	}
	client, err := l.Client(ctx)
	return err == nil && slices.Equal(command, client)
}
