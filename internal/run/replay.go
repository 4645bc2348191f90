package run

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/internal/record"
	"github.com/lockcheck/lockcheck/internal/servers/custom"
	"github.com/lockcheck/lockcheck/internal/sys/secret"
	"github.com/lockcheck/lockcheck/reports"
	"github.com/lockcheck/lockcheck/scenarios"
)

// specFile holds the storedSpec of a run.
const specFile = "options.json"

// ErrNoSecrets means that a run cannot be repeated without passwords that are not on this machine.
var ErrNoSecrets = errors.New("the run's passwords are not stored for this user on this machine")

// storedSpec is a Spec that can be shared, because its secrets are masked.
type storedSpec struct {
	Spec
	Masked bool `json:"masked,omitempty"`
	// KeptAs is the name under which package secret keeps the access.
	KeptAs string `json:"kept_as,omitempty"`
}

// access is the part of a Spec that may contain secrets. It is kept whole, so that a changed
// folder cannot send them to another program or server.
type access struct {
	Client  []string            `json:"client"`
	Servers []backends.Endpoint `json:"servers"`
	Program *program.Config     `json:"program,omitempty"`
	Server  *custom.Config      `json:"server,omitempty"`
}

// store masks the secrets of a spec, and keeps them outside the run's folder. The result can be
// written even after an error.
func store(spec Spec, known secret.Set) (s storedSpec, err error) {
	s.Spec = spec
	s.Client, s.Servers = known.HideArgs(spec.Client), slices.Clone(spec.Servers)
	for i := range s.Servers {
		s.Servers[i].URL = secret.URL(s.Servers[i].URL)
	}
	if spec.Program != nil {
		s.Program = spec.Program.Masked(known)
	}
	if spec.Server != nil {
		s.Server = spec.Server.Masked(known)
	}
	whole := record.Encode(access{spec.Client, spec.Servers, spec.Program, spec.Server})
	if s.Masked = !bytes.Equal(whole, record.Encode(access{s.Client, s.Servers, s.Program, s.Server})); s.Masked {
		s.KeptAs, err = secret.Keep(whole)
	}
	return s, err
}

// unmask puts the secrets back.
func (s *storedSpec) unmask() error {
	if !s.Masked {
		return nil
	}
	data, err := secret.Load(s.KeptAs)
	if err != nil {
		return err
	}
	var a access
	if err := json.Unmarshal(data, &a); err != nil {
		return err
	}
	s.Client, s.Servers, s.Program, s.Server = a.Client, a.Servers, a.Program, a.Server
	return nil
}

// Recorded is a run, read from its folder.
type Recorded struct {
	Scenario *scenarios.Scenario // as it was run, including a random schedule
	Spec     Spec                // without Faults, since Scenario contains them
	Run      *reports.Run
}

// Reload reads everything from a run's folder that is needed to repeat the
// run. The error wraps ErrNoRun if the folder does not belong to a run.
func Reload(dir string) (*Recorded, error) {
	meta, err := readRun(dir)
	if err != nil {
		return nil, err
	}
	backend, err := backends.Find(meta.Backend)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	// Start with the values of run.json: the options file of an older run may lack some of
	// them or be missing.
	spec := storedSpec{Spec: Spec{Backend: backend, Resource: meta.Resource, TTL: meta.TTL, Seed: meta.Seed, Runtime: meta.Runtime, Known: meta.Known}}
	b, err := os.ReadFile(filepath.Join(dir, specFile))
	if err == nil {
		err = json.Unmarshal(b, &spec)
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", filepath.Join(dir, specFile), ErrNoRun, err)
	}
	if err := library.CheckVariantName(spec.Variant); err != nil && spec.Variant != "" { // it becomes part of a path
		return nil, fmt.Errorf("%s: %w: %w", filepath.Join(dir, specFile), ErrNoRun, err)
	}
	spec.Faults, spec.Random = nil, spec.Random || len(spec.Faults) > 0
	if spec.Runtime == VirtualRuntime {
		spec.Runtime = LocalRuntime
	}
	if meta.Status == "" { // lockcheck was killed before the verdict
		if meta, err = CheckRun(dir, CheckOptions{Gate: spec.Gate}); err != nil {
			return nil, err
		}
	}
	sc, err := scenarios.Load(filepath.Join(dir, SourceFile))
	if err != nil {
		return nil, err
	}
	if err := spec.unmask(); err != nil && spec.Program != nil {
		return nil, fmt.Errorf("%w (%v): test the program again with lockcheck program", ErrNoSecrets, err)
	} else if err != nil {
		again, advice := spec.Command("run", sc), "Put them in place of "+secret.Mask+", and run"
		if !strings.Contains(again, secret.Mask) {
			advice = "They are in the file that describes the server, so run"
		}
		return nil, fmt.Errorf("%w (%v). %s: %s", ErrNoSecrets, err, advice, again)
	}
	if spec.Backend, err = spec.FindBackend(spec.Backend.Name); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if spec.Program != nil {
		spec.Program.Server = spec.Server
	}
	return &Recorded{sc, spec.Spec, meta}, nil
}
