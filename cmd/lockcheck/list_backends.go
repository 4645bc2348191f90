package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
)

// listBackends describes each backend's lock and servers, and says if this machine cannot test it.
func listBackends() (rows [][2]string, _ error) {
	for _, name := range backends.Names() {
		b, err := backends.Find(name)
		if err != nil {
			return nil, err
		}
		summary := b.Summary + " [" + strings.Join(backendFacts(b), "; ") + "]"
		if b.Apart != "" {
			summary += " (not in --backend all: " + b.Apart + ")"
		}
		if err := testable(b); err != nil {
			summary += " (unavailable: " + err.Error() + ")"
		}
		rows = append(rows, [2]string{name, summary})
	}
	return rows, nil
}

func backendFacts(b backends.Backend) (facts []string) {
	if len(b.Traits) > 0 {
		facts = append(facts, strings.Join(b.Traits, ", "))
	}
	if b.Servers != nil {
		facts = append(facts, "starts "+countServers(b))
	}
	if len(b.Nodes) > 0 {
		var choices []string
		for _, n := range slices.Sorted(slices.Values(b.Nodes)) {
			choices = append(choices, strconv.Itoa(n))
		}
		facts = append(facts, "--nodes "+strings.Join(choices, ", "))
	}
	if b.MinTTL != nil {
		facts = append(facts, "shortest lease "+b.MinTTL(backends.Options{}).String())
	}
	return facts
}

// countServers counts the servers that a backend starts by default, as in "2 redis, 3 redis-sentinel".
func countServers(b backends.Backend) string {
	count := map[string]int{}
	for _, s := range b.Servers(backends.Options{}) {
		count[s.Software]++
	}
	var all []string
	for _, software := range slices.Sorted(maps.Keys(count)) {
		all = append(all, fmt.Sprint(count[software], " ", software))
	}
	return strings.Join(all, ", ")
}
