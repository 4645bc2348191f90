package stack

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/config/compose"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// The volume that takes the writes to the developer's folders, and its place in the pods.
const layersVolume, layersDir = "lockcheck-layers", "/lockcheck/layers"

// mounts replaces the mounts through which a container could change the developer's files.
type mounts struct {
	*Stack
	layersAt string                               // the host path of layersVolume
	replaced map[string]types.ServiceVolumeConfig // by source, so that services still share what they shared
}

// isolateMounts makes all volumes new, and replaces each writable mount of a file or a folder.
func (s *Stack) isolateMounts(ctx context.Context) error {
	layers, err := s.engine.VolumeCreate(context.WithoutCancel(ctx), client.VolumeCreateOptions{Name: s.engine.Name + "_" + layersVolume, Labels: s.engine.Labels})
	if err != nil {
		return err
	}
	m, declared := mounts{s, layers.Volume.Mountpoint, map[string]types.ServiceVolumeConfig{}}, s.project.Volumes
	s.project.Volumes = types.Volumes{layersVolume: {Name: layers.Volume.Name, External: true}}
	for name := range declared {
		s.project.Volumes[name] = types.VolumeConfig{Labels: s.engine.Labels}
	}
	for name, c := range s.project.Services {
		for i, v := range c.Volumes {
			if options := declared[v.Source].DriverOpts; v.Type == types.VolumeTypeVolume && strings.Contains(options["o"], "bind") {
				c.Volumes[i] = types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: options["device"], Target: v.Target, ReadOnly: v.ReadOnly}
			}
			if err := m.replace(ctx, name, c.Volumes[i]); err != nil {
				return fmt.Errorf("the service %s mounts %s: %w", name, v.Source, err)
			}
		}
	}
	for _, c := range s.project.Services {
		for i, v := range c.Volumes {
			if with, ok := m.replaced[v.Source]; ok {
				with.Target, with.ReadOnly = v.Target, v.ReadOnly || with.ReadOnly
				c.Volumes[i] = with
			}
		}
	}
	return m.fetchTexts(ctx)
}

// replace chooses what takes the place of a mount's source, if anything does.
func (m mounts) replace(ctx context.Context, service string, v types.ServiceVolumeConfig) error {
	if v.Type != types.VolumeTypeBind {
		return nil
	}
	name := fmt.Sprint("lockcheck-", len(m.project.Volumes), "-", len(m.replaced))
	with := types.ServiceVolumeConfig{Type: types.VolumeTypeVolume, Source: name}
	_, known := m.replaced[v.Source]
	mode, err := home.Mode(v.Source)
	switch isFile := err == nil && mode.IsRegular(); {
	case home.Away() && strings.HasPrefix(v.Source, m.dir+"/"): // it is lockcheck's own
		return nil
	case compose.IsEngineSocket(v) || mode.Type() == fs.ModeSocket:
		with, err = types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: os.DevNull}, nil
	case home.Away() && m.isOfSystem(v.Source):
		with, err = types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: v.Source, ReadOnly: true, Bind: v.Bind}, nil
	case errors.Is(err, fs.ErrNotExist), !isFile && m.source.IsDataFolder(service, v):
		m.project.Volumes[name], err = types.VolumeConfig{Labels: m.engine.Labels}, nil
	case known || v.ReadOnly && !home.Away():
		return nil
	case err != nil:
	case home.Away() && (isFile || mode.IsDir()): // the engine has none of the user's files
		with = types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: filepath.Join(m.dir, name)}
		err = m.engine.Fetch(ctx, v.Source, with.Source)
	case isFile:
		with = types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: filepath.Join(m.dir, name)}
		err = copyFile(with.Source, v.Source)
	case mode.IsDir():
		with.Volume, err = &types.ServiceVolumeVolume{NoCopy: true}, m.addOverlay(name, v.Source)
	default:
		return nil // a device
	}
	m.replaced[v.Source] = with
	return err
}

// systemPath matches the paths with which a service looks at the machine that it runs on.
var systemPath = regexp.MustCompile(`^/(?:dev|etc|usr|var|(?:proc|sys|(?:var/)?run|var/lib/docker|var/log|lib/modules)(?:/.*)?)?$`)

func (m mounts) isOfSystem(path string) bool {
	return systemPath.MatchString(path) && !strings.HasPrefix(path+"/", m.source.WorkingDir+"/")
}

// fetchTexts copies the files of the secrets and the configs to the engine's machine, if that is not the user's.
func (m mounts) fetchTexts(ctx context.Context) (err error) {
	fetch := func(name string, o types.FileObjectConfig) types.FileObjectConfig {
		if from := o.File; home.Away() && from != "" {
			o.File = filepath.Join(m.dir, name)
			err = errors.Join(err, m.engine.Fetch(ctx, from, o.File))
		}
		return o
	}
	for name, o := range m.project.Secrets {
		m.project.Secrets[name] = types.SecretConfig(fetch("secret-"+name, types.FileObjectConfig(o)))
	}
	for name, o := range m.project.Configs {
		m.project.Configs[name] = types.ConfigObjConfig(fetch("config-"+name, types.FileObjectConfig(o)))
	}
	return err
}

func copyFile(to, from string) error {
	info, missing := os.Stat(from)
	text, err := os.ReadFile(from)
	if err := cmp.Or(missing, err); err != nil {
		return err
	}
	err = errors.Join(os.WriteFile(to, text, 0o600), os.Chmod(to, info.Mode()))
	owner := info.Sys().(*syscall.Stat_t)
	_ = os.Chown(to, int(owner.Uid), int(owner.Gid)) // this fails without root, and the copy then belongs to the current user
	return err
}

// addOverlay adds a volume that shows a folder, and keeps all writes in a layer of its own.
func (m mounts) addOverlay(name, folder string) error {
	info, err := os.Stat(folder)
	if err != nil {
		return err
	}
	lower, upper := filepath.Join(m.dir, name), filepath.Join(m.layersAt, name)
	m.layers[name] = info
	m.project.Volumes[name] = types.VolumeConfig{Labels: m.engine.Labels, DriverOpts: types.Options{
		"type": "overlay", "device": "overlay", "o": fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%[2]s-work", lower, upper),
	}}
	return os.Symlink(folder, lower) // mount options cannot contain commas or colons, so lowerdir is a link to the folder
}

// createLayers creates the folders of the overlays through a pod. An overlay has the owner and the mode of its upper folder.
func (s *Stack) createLayers(ctx context.Context, through *pod) error {
	if len(s.layers) == 0 {
		return nil
	}
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for name, like := range s.layers {
		h, err := tar.FileInfoHeader(like, "")
		if err != nil {
			return err
		}
		for _, h.Name = range []string{name + "/", name + "-work/"} {
			_ = w.WriteHeader(h) // Close returns the error
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	_, err := s.engine.CopyToContainer(ctx, s.containerOf(through.name), client.CopyToContainerOptions{DestinationPath: layersDir, Content: &archive})
	return err
}
