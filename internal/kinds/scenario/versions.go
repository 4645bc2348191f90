package scenario

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/internal/servers"
)

// parseVersions parses the values of --versions, such as "etcd=3.4.23,3.6.16".
func parseVersions(all []string) (map[string][]string, error) {
	chosen := map[string][]string{}
	for _, s := range all {
		software, list, ok := strings.Cut(s, "=")
		if !ok || list == "" || !slices.Contains(servers.Versioned(), software) {
			return nil, fmt.Errorf("--versions %s: want one of %s with its versions, such as etcd=3.4.23,3.6.16", s, strings.Join(servers.Versioned(), ", "))
		}
		for v := range strings.SplitSeq(list, ",") {
			if v == "" || slices.Contains(chosen[software], v) {
				return nil, fmt.Errorf("--versions %s: a version is empty or repeated", s)
			}
			chosen[software] = append(chosen[software], v)
		}
	}
	return chosen, nil
}

// withVersions splits each case into one case per combination of versions of the software
// that its backend runs. It drops cases whose backend runs none of this software.
func withVersions(cases []explore.Case, versions []string) ([]explore.Case, error) {
	chosen, err := parseVersions(versions)
	if err != nil || len(chosen) == 0 {
		return cases, err
	}
	var all []explore.Case
	for _, c := range cases {
		made, affected := []explore.Case{c}, false
		for _, software := range slices.Sorted(maps.Keys(chosen)) {
			if !runs(c.Spec, software) {
				continue
			}
			affected = true
			var next []explore.Case
			for _, m := range made {
				for _, v := range chosen[software] {
					x, err := withVersion(m, software, v)
					if err != nil {
						return nil, err
					}
					next = append(next, x)
				}
			}
			made = next
		}
		if affected {
			all = append(all, made...)
		}
	}
	return all, nil
}

// runs reports whether a backend has servers of the software.
func runs(spec run.Spec, software string) bool {
	if spec.Backend.Servers == nil {
		return false
	}
	for _, s := range spec.Backend.Servers(backends.Options{Nodes: spec.Nodes, TTL: spec.TTL}) {
		// Sentinels are Redis servers, and standbys are PostgreSQL servers.
		if base, _, _ := strings.Cut(s.Software, "-"); base == software {
			return true
		}
	}
	return false
}

// withVersion returns a case with a version of the software: the version of an
// image or of an installed program, or a program's path.
func withVersion(c explore.Case, software, v string) (explore.Case, error) {
	if c.Spec.Runtime == run.DockerRuntime {
		c.Spec.Versions = withValue(c.Spec.Versions, software, v)
		if err := servers.CheckContainers(context.Background(), c.Spec.Versions, software); err != nil {
			return c, UnavailableError{Err: err}
		}
		return c, nil
	}
	path, err := programOf(software, v, c.Spec.Bin[software])
	if err != nil {
		return c, unavailable("--versions: %w", err)
	}
	c.Spec.Bin = withValue(c.Spec.Bin, software, path)
	return c, nil
}

// withValue returns a copy of m with another value for key.
func withValue(m map[string]string, key, value string) map[string]string {
	changed := map[string]string{}
	maps.Copy(changed, m)
	changed[key] = value
	return changed
}

// programOf returns the program path for a version. v itself may be a path; otherwise
// it is the first program of that version among chosen, installed and built-in ones.
func programOf(software, v, chosen string) (string, error) {
	if v == "embedded" || strings.Contains(v, "/") {
		_, err := servers.Find(context.Background(), software, v)
		return v, err
	}
	var seen []string
	for _, path := range []string{chosen, "", "embedded"} {
		b, err := servers.Find(context.Background(), software, path)
		if err != nil {
			continue
		}
		number, _, _ := strings.Cut(b.Version, " ")
		if number == v {
			return b.Path, nil
		}
		if !slices.Contains(seen, number) {
			seen = append(seen, number)
		}
	}
	has := "none is installed"
	if len(seen) > 0 {
		has = "found " + strings.Join(seen, ", ")
	}
	return "", fmt.Errorf("no %s %s here: %s; give its path instead, as in --versions %s=/opt/%s-%s/bin/%s", software, v, has, software, software, v, software)
}
