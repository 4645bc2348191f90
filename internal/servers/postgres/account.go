package postgres

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"strconv"
	"syscall"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Account is the user as whom Postgres and the programs around it run.
type Account struct {
	owner       *syscall.Credential // nil means the current user or, in a container, the user of the image
	inContainer bool
}

// AccountAt returns the account for the servers of a site.
func AccountAt(s servers.Site) (Account, error) {
	if s.Image != nil {
		return Account{inContainer: true}, nil
	}
	owner, err := postgresOwner()
	return Account{owner: owner}, err
}

// postgresOwner returns the user to run Postgres as. Nil means the current user. Root
// gets another user, since Postgres refuses to run as root.
func postgresOwner() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	for _, name := range []string{"postgres", "_postgres", "nobody"} {
		u, err := user.Lookup(name)
		if err != nil {
			continue
		}
		uid, err := strconv.ParseUint(u.Uid, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("user %s: %w", name, err)
		}
		gid, err := strconv.ParseUint(u.Gid, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("user %s: %w", name, err)
		}
		return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
	}
	return nil, errors.New("cannot run Postgres as root: add a user postgres or nobody, or run this as another user")
}

// Cmd returns a command that runs as the account's user.
func (a Account) Cmd(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	if !a.inContainer {
		cmd.Env = os.Environ()
	}
	cmd.Env = append(cmd.Env, "LC_ALL=C")
	if a.owner != nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: a.owner}
	}
	return cmd
}

// Own gives files and folders to the account's user.
func (a Account) Own(paths ...string) error {
	if a.owner == nil {
		return nil
	}
	for _, path := range paths {
		if err := os.Lchown(path, int(a.owner.Uid), int(a.owner.Gid)); err != nil {
			return err
		}
	}
	return nil
}
