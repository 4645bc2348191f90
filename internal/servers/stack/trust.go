package stack

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/lockcheck/lockcheck/internal/servers/authority"
	"github.com/lockcheck/lockcheck/internal/servers/border"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// The files that each image gets. update-ca-certificates keeps the first in the system's bundle. The second also has the image's own roots.
const authorityFile, rootsFile = "/usr/local/share/ca-certificates/lockcheck.crt", "/lockcheck/roots.pem"

// trustVariables has the variables that name a file of authorities, each with the file that it gets unless it is set.
var trustVariables = map[string]string{
	"NODE_EXTRA_CA_CERTS": authorityFile, "DENO_CERT": authorityFile,
	"SSL_CERT_FILE": rootsFile, "CURL_CA_BUNDLE": rootsFile, "REQUESTS_CA_BUNDLE": rootsFile, "HTTPLIB2_CA_CERTS": rootsFile,
	"AWS_CA_BUNDLE": rootsFile, "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH": rootsFile,
}

// trust adds the test's authority to the files by which the containers judge a provider's certificate. Many libraries
// bring a bundle of their own, so it looks at all files. It changes only copies of them.
type trust struct {
	*Stack
	found   map[string][]authority.File // by the name of an image, or the source of a mount
	vouches func(authority.File) bool
	named   []string          // the paths in trustVariables that services have set
	derived map[string]string // the new image for each old one
}

// installAuthority changes the services before they are created. Their pods must run.
func (s *Stack) installAuthority(ctx context.Context) error {
	if s.authority == nil {
		return nil
	}
	t, variables := &trust{Stack: s, found: map[string][]authority.File{}, derived: map[string]string{}}, map[string]types.MappingWithEquals{}
	// The services that {api} replaces are searched too: their certificates show which authority their clients trust.
	for name := range s.source.Services {
		for _, v := range t.bindsOf(name) {
			if _, known := t.found[v.Source]; !known {
				texts, err := readMount(v.Source)
				if err != nil {
					return fmt.Errorf("look for the certificates in %s: %w", v.Source, err)
				}
				t.found[v.Source] = authority.Parse(texts)
			}
		}
	}
	for name, p := range s.pods {
		var err error
		if variables[name], err = t.survey(ctx, s.project.Services[name], p); err != nil {
			return fmt.Errorf("look for the certificates of %s: %w", p.owner, err)
		}
	}
	names := s.source.ProviderNames()
	t.vouches = authority.Vouching(slices.Concat(slices.Collect(maps.Values(t.found))...), func(host string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return border.Matches(name, host) || border.Matches(host, name) })
	})
	for name, p := range s.pods {
		image, err := t.imageFor(ctx, s.project.Services[name].Image)
		covers, err2 := t.coversFor(name)
		if err = errors.Join(err, err2); err != nil {
			return fmt.Errorf("let %s trust the certificate of {api}: %w", p.owner, err)
		}
		for _, all := range []types.Services{s.project.Services, s.commands.Services} {
			c := all[name]
			c.Image, c.Environment = image, types.MappingWithEquals{}.OverrideBy(c.Environment).OverrideBy(variables[name])
			c.Volumes = append(slices.DeleteFunc(c.Volumes, func(v types.ServiceVolumeConfig) bool {
				return slices.ContainsFunc(covers, func(cover types.ServiceVolumeConfig) bool { return cover.Target == path.Clean(v.Target) })
			}), covers...)
			all[name] = c
		}
	}
	return s.writeFiles()
}

var readMount = home.Func(func(source string) (map[string][]byte, error) { return authority.Read(source, ".git"), nil })

// bindsOf returns the files and folders of the user's machine that the compose file gives to a service.
func (t *trust) bindsOf(service string) (all []types.ServiceVolumeConfig) {
	c := t.source.Services[service]
	addFile := func(source, folder string, r types.FileReferenceConfig) {
		if target := cmp.Or(r.Target, r.Source); source != "" && path.IsAbs(target) {
			all = append(all, types.ServiceVolumeConfig{Source: source, Target: target})
		} else if source != "" {
			all = append(all, types.ServiceVolumeConfig{Source: source, Target: path.Join(folder, target)})
		}
	}
	for _, r := range c.Secrets {
		addFile(t.images.built.Secrets[r.Source].File, "/run/secrets", types.FileReferenceConfig(r))
	}
	for _, r := range c.Configs {
		addFile(t.images.built.Configs[r.Source].File, "/", types.FileReferenceConfig(r))
	}
	for _, v := range c.Volumes {
		if v.Type == types.VolumeTypeBind && !t.source.IsDataFolder(service, v) && !(mounts{Stack: t.Stack}).isOfSystem(v.Source) {
			all = append(all, v)
		}
	}
	return all
}

// survey finds the certificates in the image of a service, and returns the variables that the service lacks.
func (t *trust) survey(ctx context.Context, c types.ServiceConfig, p *pod) (types.MappingWithEquals, error) {
	if _, known := t.found[c.Image]; !known {
		root, err := p.holder.Root()
		if err != nil {
			return nil, err
		}
		defer root.Close()
		t.found[c.Image] = authority.Parse(authority.Read(fmt.Sprint("/proc/self/fd/", root.Fd()), "proc", "sys", "dev", "lockcheck"))
	}
	image, err := t.engine.ImageInspect(ctx, c.Image)
	if err != nil {
		return nil, err
	}
	own, lacking := types.NewMappingWithEquals(image.Config.Env).OverrideBy(c.Environment).ToMapping(), types.MappingWithEquals{}
	for variable, file := range trustVariables {
		if own[variable] == "" {
			lacking[variable] = &file
		} else {
			t.named = append(t.named, own[variable], path.Join("/", cmp.Or(c.WorkingDir, image.Config.WorkingDir), own[variable]))
		}
	}
	return lacking, nil
}

// amend returns new texts for the files that need the authority, by their paths in a container.
func (t *trust) amend(files []authority.File, folder string) (texts map[string][]byte, err error) {
	texts = map[string][]byte{}
	for _, f := range files {
		if at := path.Join(folder, f.Path); f.IsBundle() || t.vouches(f) || slices.Contains(t.named, at) {
			if texts[at], err = t.authority.AddTo(f); err != nil {
				return nil, fmt.Errorf("%s: %w", at, err)
			}
		}
	}
	return texts, nil
}

// coversFor returns mounts that cover the files in a service's own mounts.
func (t *trust) coversFor(service string) (covers []types.ServiceVolumeConfig, _ error) {
	for _, v := range t.bindsOf(service) {
		texts, err := t.amend(t.found[v.Source], v.Target)
		if err != nil {
			return nil, err
		}
		for at, text := range texts {
			if slices.ContainsFunc(t.source.Services[service].Volumes, func(inner types.ServiceVolumeConfig) bool {
				return len(path.Clean(inner.Target)) > len(path.Clean(v.Target)) && strings.HasPrefix(at+"/", path.Clean(inner.Target)+"/")
			}) {
				continue // another mount hides the file
			}
			source := filepath.Join(t.dir, fmt.Sprint("trusted-", service, "-", len(covers)))
			if err := errors.Join(os.WriteFile(source, text, 0o600), os.Chmod(source, 0o644)); err != nil { // for any user in a container
				return nil, err
			}
			covers = append(covers, types.ServiceVolumeConfig{Type: types.VolumeTypeBind, Source: source, Target: at, ReadOnly: v.ReadOnly})
		}
	}
	return covers, nil
}

// imageFor returns an image of the project that differs from another only by the authority. Mounts would not do,
// because programs such as update-ca-certificates replace a bundle.
func (t *trust) imageFor(ctx context.Context, image string) (string, error) {
	if t.derived[image] != "" {
		return t.derived[image], nil
	}
	texts, err := t.amend(t.found[image], "/")
	if err != nil {
		return "", err
	}
	texts[authorityFile], texts[rootsFile] = t.authority.PEM(), t.authority.WithRoots(t.found[image])
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for at, text := range texts { // Close returns the errors
		_ = w.WriteHeader(&tar.Header{Name: at[1:], Mode: 0o644, Size: int64(len(text))})
		_, _ = w.Write(text)
	}
	old, err := t.engine.ImageInspect(ctx, image)
	if err = errors.Join(err, w.Close()); err != nil {
		return "", err
	}
	name, config := fmt.Sprint(t.engine.Name, "-trusting-", len(t.derived)), &container.Config{Image: image, Labels: t.engine.Labels}
	if len(old.Config.Cmd)+len(old.Config.Entrypoint) == 0 {
		config.Cmd = []string{"none"} // the engine wants one, and the services have their own
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), engineLimit) // see Stack.create
	defer cancel()
	if _, err := t.engine.ContainerCreate(ctx, client.ContainerCreateOptions{Name: name, Config: config, HostConfig: &container.HostConfig{NetworkMode: "none"}}); err != nil {
		return "", err
	}
	if _, err := t.engine.CopyToContainer(ctx, name, client.CopyToContainerOptions{DestinationPath: "/", Content: &archive}); err != nil {
		return "", err
	}
	_, err = t.engine.ContainerCommit(ctx, name, client.ContainerCommitOptions{Reference: name, Config: &container.Config{Shell: old.Config.Shell}})
	t.derived[image] = name
	return name, errors.Join(err, t.engine.Remove(ctx, name))
}
