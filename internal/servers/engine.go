package servers

import (
	"context"
	"errors"
)

// Engine runs containers. A program has one only if it imports the package that registers it,
// so that other programs do not link its client.
type Engine interface {
	// Open implements [NewContainers].
	Open(context.Context, ContainerOptions) (Containers, error)
	// Check implements [CheckContainers].
	Check(ctx context.Context, versions map[string]string, software ...string) error
	// Here implements [ContainersHere].
	Here(context.Context) (bool, error)
	// Requirements returns what [Doctor] looks for.
	Requirements() []Requirement
}

var engine Engine

// RegisterEngine sets the engine. Call it only from an init function.
func RegisterEngine(e Engine) { engine = e }

var errNoEngine = errors.New("this program cannot run containers")

// ContainerOptions select the images.
type ContainerOptions struct {
	// Versions of images, by software: "redis" → "7.4". The default is the version in an
	// environment variable such as LOCKCHECK_REDIS_VERSION, or else one that is known to
	// work. Variables such as LOCKCHECK_REDIS_IMAGE replace the official images.
	Versions map[string]string
}

// NewContainers finds the engine, and removes the remains of killed runs from it. The caller
// passes the result to NewLocal, whose Close ends it.
func NewContainers(ctx context.Context, o ContainerOptions) (Containers, error) {
	if engine == nil {
		return nil, errNoEngine
	}
	return engine.Open(ctx, o)
}

// CheckContainers returns nil if servers of all the software can run as
// containers, or else the reason why not. It pulls missing images.
func CheckContainers(ctx context.Context, versions map[string]string, software ...string) error {
	if engine == nil {
		return errNoEngine
	}
	return engine.Check(ctx, versions, software...)
}

// ContainersHere reports whether containers would run on this machine.
func ContainersHere(ctx context.Context) (bool, error) {
	if engine == nil {
		return false, errNoEngine
	}
	return engine.Here(ctx)
}
