package compose

import (
	"context"
	"fmt"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// resolved is a loaded project that needs no further file or variable.
type resolved struct {
	YAML        []byte
	Name, Dir   string
	Files       []string
	Environment types.Mapping
}

// load reads the files on the user's machine.
func load(ctx context.Context, c *program.Compose) (*types.Project, error) {
	if !home.Away() {
		return loadHere(ctx, c)
	}
	r, err := resolveAtHome(ctx, c)
	if err != nil {
		return nil, err
	}
	return r.project(ctx)
}

var resolveAtHome = home.FuncContext(resolve)

func resolve(ctx context.Context, c *program.Compose) (resolved, error) {
	p, err := loadHere(ctx, c)
	if err != nil {
		return resolved{}, err
	}
	text, err := p.MarshalYAML()
	return resolved{text, p.Name, p.WorkingDir, p.ComposeFiles, p.Environment}, err
}

func (r resolved) project(ctx context.Context) (*types.Project, error) {
	details := types.ConfigDetails{WorkingDir: r.Dir, Environment: r.Environment, ConfigFiles: []types.ConfigFile{{Filename: r.Files[0], Content: r.YAML}}}
	p, err := loader.LoadWithContext(ctx, details, func(o *loader.Options) {
		o.SetProjectName(r.Name, true)
		o.SkipInterpolation, o.SkipValidation, o.SkipConsistencyCheck, o.SkipResolveEnvironment, o.SkipResolveLabels = true, true, true, true, true
		o.ResolvePaths, o.Profiles = false, []string{"*"}
	})
	if err != nil {
		return nil, fmt.Errorf("read %s on the engine: %w", r.Files[0], err)
	}
	p.ComposeFiles = r.Files
	return p, nil
}
