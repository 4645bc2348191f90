package docker

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// outpostLabel marks the container of an outpost. It ends with its connection, so it tells any machine whether its owner lives.
const outpostLabel = "org.lockcheck.outpost"

// Outpost is a container in which a build of lockcheck shares the network and the processes of the engine. Its TMPDIR is in
// a volume, and has the same path for the engine. It has no socket of the engine, no log, and nothing of the user's in its settings.
type Outpost struct {
	// Link is the standard input and output of the program.
	Link io.ReadWriteCloser

	run  *Containers
	name string // of the container, its image and its volume
}

// OpenOutpost starts a program with one argument, and copies its standard error to a writer. program must be a Linux build for the
// engine's processor. The caller must close the result unless there is an error.
func OpenOutpost(ctx context.Context, program, argument string, stderr io.Writer) (_ *Outpost, err error) {
	run, err := open(ctx, servers.ContainerOptions{})
	if err != nil {
		return nil, err
	}
	o := &Outpost{run: run, name: run.project + "-outpost"}
	if err = o.create(ctx, program, argument); err == nil {
		err = o.start(ctx, stderr)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start lockcheck on the engine at %s: %w", run.engine.Address, err), o.Close())
	}
	return o, nil
}

func (o *Outpost) create(interruptible context.Context, program, argument string) error {
	// After a cancelled request, the engine could finish creating an object when Close has looked for it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(interruptible), 5*time.Minute)
	defer cancel()
	e, labels := o.run.engine, o.run.Labels()
	volume, err := e.VolumeCreate(ctx, client.VolumeCreateOptions{Name: o.name, Labels: labels})
	if err != nil {
		return err
	}
	dir := volume.Volume.Mountpoint
	libraries, err := librariesOf(ctx, program)
	if err != nil {
		return err
	}
	// Other containers must be able to mount the libraries, so they are in the volume, and the image has only links to them.
	files, links := map[string]string{"lockcheck": program}, map[string]string{}
	for _, library := range libraries {
		files[path.Base(library)], links[library] = library, path.Join(dir, path.Base(library))
	}
	if err := o.importImage(ctx, links); err != nil {
		return err
	}
	about, err := e.Info(ctx, client.InfoOptions{})
	if err != nil {
		return err
	}
	mounts := []mount.Mount{{Type: mount.TypeVolume, Source: o.name, Target: dir}}
	if isRootless(about.Info) { // it cannot mount a new /proc for processes outside its user namespace
		mounts = append(mounts, mount.Mount{Type: mount.TypeBind, Source: "/proc", Target: "/proc"})
	}
	labels[outpostLabel] = "true"
	_, err = e.ContainerCreate(ctx, client.ContainerCreateOptions{
		Name: o.name,
		Config: &container.Config{
			Image: o.name, Labels: labels, Entrypoint: []string{path.Join(dir, "lockcheck"), argument}, Env: []string{"TMPDIR=" + path.Join(dir, "tmp")},
			OpenStdin: true, StdinOnce: true, AttachStdin: true, AttachStdout: true, AttachStderr: true,
		},
		HostConfig: &container.HostConfig{
			NetworkMode: "host", PidMode: "host", UsernsMode: "host", SecurityOpt: []string{"label=disable"}, LogConfig: container.LogConfig{Type: "none"},
			Mounts: mounts,
		},
	})
	if err != nil {
		return err
	}
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(packPrograms(w, files, e.Host() != "")) }()
	_, err = e.CopyToContainer(interruptible, o.name, client.CopyToContainerOptions{DestinationPath: dir, Content: r})
	return err
}

// importImage creates an image that has nothing but some links, so the outpost needs no registry.
func (o *Outpost) importImage(ctx context.Context, links map[string]string) error {
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	_ = w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o1777}) // Close returns the errors
	for name, target := range links {
		_ = w.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: name[1:], Linkname: target, Mode: 0o777})
	}
	if err := w.Close(); err != nil {
		return err
	}
	var options client.ImageImportOptions
	for name, value := range o.run.Labels() {
		options.Changes = append(options.Changes, fmt.Sprintf("LABEL %s=%q", name, value))
	}
	progress, err := o.run.engine.ImageImport(ctx, client.ImageImportSource{Source: &layer, SourceName: "-"}, o.name, options)
	if err != nil {
		return err
	}
	defer progress.Close()
	said, _ := io.ReadAll(progress) // the inspection shows whether the import has worked
	if _, err := o.run.engine.ImageInspect(ctx, o.name); err != nil {
		return fmt.Errorf("import an image: %s: %w", bytes.TrimSpace(said), err)
	}
	return nil
}

// packPrograms writes a tar archive with the folder tmp, and with some files of this machine under other names.
func packPrograms(w io.Writer, files map[string]string, compress bool) (err error) {
	if compress {
		zipped, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		defer func() { err = errors.Join(err, zipped.Close()) }()
		w = zipped
	}
	archive := tar.NewWriter(w)
	_ = archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "tmp/", Mode: 0o700}) // Close returns the errors
	for name, source := range files {
		text, err := os.ReadFile(source)
		if err != nil {
			return err
		}
		_ = archive.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(text))})
		_, _ = archive.Write(text)
	}
	return archive.Close()
}

func (o *Outpost) start(ctx context.Context, stderr io.Writer) error {
	attached, err := o.run.engine.ContainerAttach(context.WithoutCancel(ctx), o.name, client.ContainerAttachOptions{Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		return err
	}
	output, sink := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(sink, stderr, attached.Reader)
		sink.CloseWithError(err)
	}()
	o.Link = attachment{output, attached.Conn}
	return o.run.engine.Start(ctx, o.name)
}

type attachment struct {
	io.ReadCloser
	input io.WriteCloser
}

func (a attachment) Write(p []byte) (int, error) { return a.input.Write(p) }

func (a attachment) Close() error { return errors.Join(a.ReadCloser.Close(), a.input.Close()) }

// Close removes the outpost, and whatever it has left in the engine.
func (o *Outpost) Close() error {
	if o.Link != nil {
		_ = o.Link.Close() // its user may have closed it
	}
	ours := func(labels map[string]string) bool { return labels[ownerLabel] == o.run.owner }
	return errors.Join(o.run.sweepPatiently(context.Background(), ours), o.run.Close(context.Background()))
}
