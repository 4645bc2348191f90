package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/scenarios"
)

// listSuites says of each suite what it plays.
func listSuites() (rows [][2]string, _ error) {
	suites, err := scenarios.ListSuites()
	if err != nil {
		return nil, err
	}
	for _, s := range suites {
		plays := fmt.Sprintf("%d scenarios", len(s.Scenarios))
		if s.Generate {
			plays = "run plays generated stories; run --named and verify play " + plays
		}
		rows = append(rows, [2]string{s.Name, s.Summary + " [" + plays + "]"})
	}
	return rows, nil
}

// listScenarios says of each scenario which locks it suits, and which suites have it.
func listScenarios() (rows [][2]string, _ error) {
	all, err := scenarios.List()
	if err != nil {
		return nil, err
	}
	suites, err := scenarios.ListSuites()
	if err != nil {
		return nil, err
	}
	for _, s := range all {
		facts := "on " + s.For.String()
		if names := suitesWith(s.Name, suites); names != nil {
			facts += "; in " + strings.Join(names, ", ")
		}
		rows = append(rows, [2]string{s.Name, s.Summary + " [" + facts + "]"})
	}
	return rows, nil
}

// suitesWith returns the arguments of run that play a scenario as a part of a suite.
func suitesWith(scenario string, suites []*scenarios.Suite) (names []string) {
	for _, s := range suites {
		if !slices.Contains(s.Scenarios, scenario) {
			continue
		}
		if s.Generate {
			names = append(names, s.Name+" --named")
		} else {
			names = append(names, s.Name)
		}
	}
	return names
}
