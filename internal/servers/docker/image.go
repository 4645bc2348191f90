package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	api "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// ImageName returns the image of a server program. The version comes from versions or, if
// it is missing there, from the environment.
func ImageName(software string, versions map[string]string) (string, error) {
	s, err := servers.Lookup(software)
	if err != nil {
		return "", err
	}
	if s.Local != "" {
		return "", fmt.Errorf("%s cannot run in a container: %s", software, s.Local)
	}
	s = s.Installed()
	i := s.Image
	if i.Name == "" {
		return "", fmt.Errorf("there is no image for %s: it cannot run in a container", software)
	}
	variable := "LOCKCHECK_" + strings.ToUpper(s.Name)
	if other := os.Getenv(variable + "_IMAGE"); other != "" {
		i.Name = other
		if !i.Prefixed {
			i.Prefix = ""
		}
	}
	return i.Name + ":" + i.Prefix + cmp.Or(versions[s.Name], os.Getenv(variable+"_VERSION"), i.Version), nil
}

// softwareImage implements [servers.SiteImage].
type softwareImage struct {
	*Containers
	software servers.Software // with the program and the image
	ref      string           // reference: name and tag
}

// Image implements [servers.Containers].
func (c *Containers) Image(ctx context.Context, software string) (servers.SiteImage, error) {
	if err := c.network(ctx); err != nil {
		return nil, err
	}
	return c.contain(software)
}

func (c *Containers) contain(software string) (*softwareImage, error) {
	s, err := servers.Lookup(software)
	if err != nil {
		return nil, err
	}
	name, err := ImageName(software, c.versions)
	return &softwareImage{c, s.Installed(), name}, err
}

func (c *softwareImage) Name() string { return c.ref }

func (c *softwareImage) Digest(ctx context.Context) (string, error) {
	i, err := c.engine.ImageInspect(ctx, c.ref)
	return i.ID, err
}

func (c *softwareImage) PeerHost(server string) string {
	return c.Address(server, servers.PeersNetwork)
}

func (c *softwareImage) Run(ctx context.Context, cmd *exec.Cmd, folder string) (_ string, err error) {
	argv := cmd.Args
	if err := c.engine.Obtain(ctx, c.ref); err != nil {
		return "", err
	}
	host := &api.HostConfig{}
	if folder != "" {
		host.NetworkMode = api.NetworkMode(c.Network(servers.PeersNetwork))
	}
	created, err := c.engine.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: &api.Config{
			Image: c.ref, User: c.software.Image.User, Labels: c.Labels(), Env: cmd.Env,
			Entrypoint: []string{filepath.Base(argv[0])}, Cmd: argv[1:],
		},
		HostConfig: host,
	})
	if err != nil {
		return "", fmt.Errorf("make a container of %s: %w", c.ref, err)
	}
	id := created.ID
	defer func() { err = errors.Join(err, c.engine.Remove(context.WithoutCancel(ctx), id)) }()
	if folder != "" {
		if err := c.push(ctx, id, folder); err != nil {
			return "", err
		}
	}
	if err := c.engine.Start(ctx, id); err != nil {
		return "", fmt.Errorf("run %s in a container of %s: %w", argv[0], c.ref, err)
	}
	var out bytes.Buffer
	status, err := c.engine.Wait(ctx, id)
	if err == nil {
		err = c.engine.Logs(ctx, id, "", &out)
	}
	if err == nil && status != 0 {
		err = fmt.Errorf("exit status %d: %s", status, strings.TrimSpace(out.String()))
	}
	if err != nil {
		return "", fmt.Errorf("%s in a container of %s: %w", argv[0], c.ref, err)
	}
	if folder == "" {
		return out.String(), nil
	}
	return out.String(), c.fetch(ctx, id, folder)
}

// userID is a user inside an image.
type userID struct{ uid, gid int }

// owner returns the user that must own the files of a container.
func (c *softwareImage) owner(ctx context.Context, id string) (userID, error) {
	uid, gid, ok := strings.Cut(c.software.Image.User, ":")
	if ok {
		u, err1 := strconv.Atoi(uid)
		g, err2 := strconv.Atoi(gid)
		return userID{u, g}, errors.Join(err1, err2)
	}
	key := [2]string{c.ref, c.software.Image.User}
	c.mu.Lock()
	found, ok := c.users[key]
	c.mu.Unlock()
	if ok {
		return found, nil
	}
	archive, err := c.archive(ctx, id, "/etc/passwd")
	if err != nil {
		return userID{}, fmt.Errorf("look for the user %s in %s: %w", c.software.Image.User, c.ref, err)
	}
	defer archive.Close()
	r := tar.NewReader(archive)
	if _, err := r.Next(); err != nil {
		return userID{}, fmt.Errorf("look for the user %s in %s: %w", c.software.Image.User, c.ref, err)
	}
	text, err := io.ReadAll(io.LimitReader(r, 1<<20))
	if err != nil {
		return userID{}, fmt.Errorf("look for the user %s in %s: %w", c.software.Image.User, c.ref, err)
	}
	for line := range strings.Lines(string(text)) {
		f := strings.Split(line, ":")
		if len(f) < 4 || f[0] != c.software.Image.User {
			continue
		}
		u, err1 := strconv.Atoi(f[2])
		g, err2 := strconv.Atoi(f[3])
		if err := errors.Join(err1, err2); err != nil {
			return userID{}, fmt.Errorf("the user %s in %s: %w", c.software.Image.User, c.ref, err)
		}
		c.mu.Lock()
		c.users[key] = userID{u, g}
		c.mu.Unlock()
		return userID{u, g}, nil
	}
	return userID{}, fmt.Errorf("the image %s has no user %s", c.ref, c.software.Image.User)
}

// push copies a folder from this machine to the same path in a container.
func (c *softwareImage) push(ctx context.Context, id, folder string) error {
	as, err := c.owner(ctx, id)
	if err != nil {
		return err
	}
	r, w := io.Pipe()
	go func() { w.CloseWithError(pack(w, folder, as)) }()
	_, err = c.engine.CopyToContainer(ctx, id, client.CopyToContainerOptions{DestinationPath: "/", Content: r})
	r.CloseWithError(cmp.Or(err, io.ErrClosedPipe))
	if err != nil {
		return fmt.Errorf("copy %s into a container of %s: %w", folder, c.ref, err)
	}
	return nil
}

// archive returns a tar archive of a file or folder of a container. The caller must close it.
func (c *softwareImage) archive(ctx context.Context, id, path string) (io.ReadCloser, error) {
	copied, err := c.engine.CopyFromContainer(ctx, id, client.CopyFromContainerOptions{SourcePath: path})
	return copied.Content, err
}

// fetch replaces the files in a folder of this machine with the files in the same folder
// of a container.
func (c *softwareImage) fetch(ctx context.Context, id, folder string) error {
	archive, err := c.archive(ctx, id, folder)
	if err != nil {
		return fmt.Errorf("fetch %s from a container of %s: %w", folder, c.ref, err)
	}
	defer archive.Close()
	if err := unpack(archive, folder); err != nil {
		return fmt.Errorf("fetch %s from a container of %s: %w", folder, c.ref, err)
	}
	return nil
}
