package routes

import (
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// This file maps the names in stored baselines and settings to today's routes. A baseline without a scope names a route
// by the namer's first guess, and without its JSON-RPC method or its server action.

// Names returns a route's name, followed by its former names.
func (c *Catalog) Names(route string) []string {
	names := []string{route}
	for former, current := range c.renamed {
		if former != route && slices.Contains(current, route) {
			names = append(names, former)
		}
	}
	return names
}

// Rename returns all that a finding with former names may be called today. It returns nil if a route was not recorded.
func (c *Catalog) Rename(h checker.Harm) (all []checker.Harm) {
	h.Data = c.withGeneralKeys(h.Data)
	for _, titles := range c.currentTitles(h.Requests) {
		h.Requests = nil
		for i := range titles {
			h.Requests = append(h.Requests, servicelog.Model{Titles: titles}.Name(i))
		}
		slices.Sort(h.Requests)
		if !slices.ContainsFunc(all, func(other checker.Harm) bool { return slices.Equal(other.Requests, h.Requests) }) {
			all = append(all, h)
		}
	}
	return all
}

// currentTitles returns the Cartesian product of the routes that each former name stands for.
func (c *Catalog) currentTitles(former []string) (all [][]string) {
	if len(former) == 0 {
		return [][]string{nil}
	}
	for _, route := range c.renamed[strings.TrimSuffix(former[0], " (2)")] {
		for _, rest := range c.currentTitles(former[1:]) {
			all = append(all, append([]string{route}, rest...))
		}
	}
	return all
}

// withGeneralKeys adds cart:*.value to cart:ada.value, if only the whole recording has shown that "ada" is an id.
func (c *Catalog) withGeneralKeys(data []string) []string {
	all := slices.Clone(data)
	for _, name := range data {
		if general := c.chosenWords.generalize(name); !slices.Contains(all, general) {
			all = append(all, general)
		}
	}
	return all
}
