package main

import (
	"encoding/json"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/judge/baseline"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/lab/mutants"
)

// faultsFormat is the JSON Schema of a line of `faults --verify --json`.
func faultsFormat() []byte {
	s := schemaOf[run.FaultCheck]()
	s.Title = "the trial of a fault"
	s.Description = "A line of `lockcheck faults --verify --json`. Fields that are not named here are allowed."
	return printed(s)
}

// mutantsFormat is the JSON Schema of a line of `mutants --json`.
func mutantsFormat() []byte {
	client := schemaOf[mutants.Result]()
	score := schemaOf[mutants.Score]()
	client.Title, score.Title = "the result for one client", "the score, on the last line"
	return printed(&jsonschema.Schema{
		Title:       "clients with and without a flaw",
		Description: "A line of `lockcheck mutants --json`. Fields that are not named here are allowed.",
		AnyOf:       []*jsonschema.Schema{client, score},
	})
}

// baselineFormat is the JSON Schema of a baseline.
func baselineFormat() []byte {
	violation := schemaOf[baseline.KnownViolation]()
	violation.AdditionalProperties = &jsonschema.Schema{Not: &jsonschema.Schema{}} // misspelt names are errors
	for _, p := range checker.PropertyNames() {
		violation.Properties["property"].Enum = append(violation.Properties["property"].Enum, p)
	}
	s := schemaOf[baseline.Baseline]()
	s.AdditionalProperties = violation.AdditionalProperties
	s.Title = "known violations of a lock"
	s.Description = "What `lockcheck run --baseline` reads and `--write-baseline` writes: violations that do not count."
	s.Properties["schema"].Const = jsonschema.Ptr[any](baseline.BaselineSchema)
	s.Properties["violations"] = &jsonschema.Schema{Type: "array", Items: violation}
	return printed(s)
}

// schemaOf returns the schema of a type. Objects may have additional fields.
func schemaOf[T any]() *jsonschema.Schema {
	s, err := jsonschema.For[T](nil)
	if err != nil {
		panic(err) // a type without a schema is a mistake in the program, and a test would find it
	}
	s.AdditionalProperties = nil
	return s
}

func printed(s *jsonschema.Schema) []byte {
	s.Schema = "https://json-schema.org/draft/2020-12/schema"
	b, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		panic(err) // a schema can always be encoded
	}
	return append(b, '\n')
}
