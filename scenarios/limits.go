package scenarios

// Limits of a scenario. docs/limits.md states them.
const (
	// MaxClients limits the clients that a scenario names.
	MaxClients = 5_000
	// MaxSteps limits the steps of a scenario, and each of its other lists of mappings.
	MaxSteps = 100_000
)

// Limits of a workload.
const (
	maxWorkloadClients = 500
	maxKeys            = 10_000
	maxOperations      = 10_000_000
	maxVary            = 100
)

// maxErrors is the number of mistakes after which the rest of a file is not checked.
const maxErrors = 100
