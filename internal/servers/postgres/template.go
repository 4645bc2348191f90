package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/guard"
)

// template is an initialised cluster that has never run.
type template struct {
	root     string // the temporary folder to remove; empty if other processes share the template
	data     string // the data folder
	password string // of the superuser
}

// Close removes the template, unless other processes share it.
func (t *template) Close() error {
	if t.root == "" {
		return nil
	}
	return guard.RemoveDir(t.root)
}

func (p *postgres) newTemplate(ctx context.Context) (_ *template, err error) {
	root, err := guard.TempDir()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, guard.RemoveDir(root))
		}
	}()
	t := &template{root: root, data: filepath.Join(root, "postgres"), password: rand.Text()}
	secret := filepath.Join(root, "password")
	if err := os.Chmod(root, 0o711); err != nil {
		return nil, err
	}
	if err := os.WriteFile(secret, []byte(t.password), 0o600); err != nil {
		return nil, err
	}
	if err := os.Mkdir(t.data, 0o700); err != nil {
		return nil, err
	}
	if err := p.account.Own(secret, t.data); err != nil {
		return nil, err
	}
	cmd := p.account.Cmd(initdb(p.bin.Path), "--pgdata", t.data, "--username", superuser, "--pwfile", secret,
		"--auth", "scram-sha-256", "--encoding", "UTF8", "--no-locale", "--no-sync",
		"--wal-segsize", "1") // MB; with the default of 16 MB, most of the copied data would be WAL
	cmd.Dir = t.data
	if err := p.run(ctx, cmd, root); err != nil {
		as := ""
		if p.account.owner != nil {
			as = fmt.Sprintf(" as the user with id %d (who needs access to %s; set TMPDIR to use another folder)", p.account.owner.Uid, filepath.Dir(root))
		}
		return nil, fmt.Errorf("%s%s: %w", cmd.Path, as, err)
	}
	return t, nil
}

// TemplatesVariable is the environment variable that names a folder in which
// processes share templates. `make test` sets it, because initdb takes a second.
const TemplatesVariable = "LOCKCHECK_TEST_TEMPLATES"

// sharedTemplate returns the template that another process has shared, or makes and shares one.
func (p *postgres) sharedTemplate(ctx context.Context) (*template, error) {
	dir := os.Getenv(TemplatesVariable)
	if dir == "" {
		return p.newTemplate(ctx)
	}
	shared := filepath.Join(dir, url.PathEscape(p.templateOf()+"@"+p.bin.Version))
	if password, err := os.ReadFile(filepath.Join(shared, "password")); err == nil {
		return &template{data: filepath.Join(shared, "postgres"), password: string(password)}, nil
	}
	t, err := p.newTemplate(ctx)
	if err != nil {
		return nil, err
	}
	// Sharing only saves time, so it may fail, as it does if another process was faster.
	if partial := filepath.Join(dir, rand.Text()); p.copyTree(t.root, partial) != nil || os.Rename(partial, shared) != nil {
		_ = os.RemoveAll(partial)
	}
	return t, nil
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
