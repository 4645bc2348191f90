package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// copyTemplate fills the data folder with an initialised cluster that has never run.
func (p *postgres) copyTemplate(ctx context.Context) error {
	root, err := p.cache.Template(p.templateOf()+"@"+p.bin.Version, func(root string) error { return p.initialise(ctx, root) }, p.copyTree)
	if err != nil {
		return err
	}
	password, err := os.ReadFile(filepath.Join(root, "password"))
	if err = errors.Join(err, p.copyTree(filepath.Join(root, "postgres"), p.dir)); err != nil {
		return fmt.Errorf("copy an initialised cluster: %w", err)
	}
	p.password = string(password)
	return nil
}

// initialise creates a cluster in root, beside a file with the password of its superuser.
func (p *postgres) initialise(ctx context.Context, root string) error {
	data, secret := filepath.Join(root, "postgres"), filepath.Join(root, "password")
	if err := errors.Join(os.Chmod(root, 0o711), os.WriteFile(secret, []byte(rand.Text()), 0o600), os.Mkdir(data, 0o700), p.account.Own(secret, data)); err != nil {
		return err
	}
	cmd := p.account.Cmd(initdb(p.bin.Path), "--pgdata", data, "--username", superuser, "--pwfile", secret,
		"--auth", "scram-sha-256", "--encoding", "UTF8", "--no-locale", "--no-sync",
		"--wal-segsize", "1") // MB; with the default of 16 MB, most of the copied data would be WAL
	cmd.Dir = data
	if err := p.run(ctx, cmd, root); err != nil {
		as := ""
		if p.account.owner != nil {
			as = fmt.Sprintf(" as the user with id %d (who needs access to %s; set TMPDIR to use another folder)", p.account.owner.Uid, filepath.Dir(root))
		}
		return fmt.Errorf("%s%s: %w", cmd.Path, as, err)
	}
	return nil
}

// templateOf returns the cache key of the template.
func (p *postgres) templateOf() string {
	if p.image != nil {
		return p.image.Name()
	}
	return p.bin.Path
}

// copyTree copies a folder with all its files and folders. The copies belong to
// p.account.
func (p *postgres) copyTree(from, to string) error {
	return filepath.WalkDir(from, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := to + strings.TrimPrefix(path, from)
		if d.IsDir() {
			err = os.Mkdir(target, 0o700)
		} else {
			err = copyFile(path, target)
		}
		if err != nil {
			return err
		}
		return p.account.Own(target)
	})
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = out.ReadFrom(in)
	return errors.Join(err, out.Close())
}
