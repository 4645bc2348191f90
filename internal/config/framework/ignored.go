package framework

import (
	"errors"
	"os"
	"os/exec"
)

// isIgnored reports whether Git ignores a file of the project, or will do so once the project has a repository.
func (p Project) isIgnored(file string) bool {
	if p.dir == "" {
		return false
	}
	const notIgnored = 1 // the exit status of check-ignore
	err := p.git("check-ignore", "--quiet", "--", file)
	if exit, hasRun := errors.AsType[*exec.ExitError](err); !hasRun || exit.ExitCode() == notIgnored {
		return err == nil
	}
	// Git reads .gitignore only for a repository, so an empty one stands in.
	repository, err := os.MkdirTemp("", "lockcheck-git")
	if err != nil {
		return true // in doubt, no value is copied
	}
	defer os.RemoveAll(repository)
	_ = p.git("init", "--quiet", "--bare", repository) // after a failure, the next command fails too
	return p.git("--git-dir", repository, "--work-tree", ".", "check-ignore", "--quiet", "--", file) == nil
}

// git runs a command in the project's folder. The command starts no monitor that the project's settings name.
func (p Project) git(arguments ...string) error {
	cmd := exec.Command("git", append([]string{"-c", "core.fsmonitor=false"}, arguments...)...)
	cmd.Dir = p.dir
	return cmd.Run()
}
