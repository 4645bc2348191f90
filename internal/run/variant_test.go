package run

import (
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/library"
	"github.com/lockcheck/lockcheck/scenarios"
)

func TestTheCommandOfAVariantHasItsArgumentsAndNoSecret(t *testing.T) {
	const password = "correct-horse-battery"
	spec := Spec{Client: []string{"lock", "-v"}}.WithVariant(library.Variant{Name: "acl", Args: []string{"--password", password}})
	command := spec.Command("run", &scenarios.Scenario{File: "story.yaml"})
	if !strings.Contains(command, "--client 'lock -v' --variant 'acl=--password ") || strings.Contains(command, password) {
		t.Errorf("the command is %s", command)
	}
}

func TestTheCommandOfALibraryNamesItsVariant(t *testing.T) {
	for _, l := range library.All() {
		for _, v := range l.Variants {
			spec := Spec{Client: []string{"adapter"}, Library: l.String()}.WithVariant(v)
			if command := spec.Command("run", &scenarios.Scenario{File: "ci"}); !strings.HasSuffix(command, " --variant "+v.Name) {
				t.Errorf("the command is %s", command)
			}
		}
	}
}
