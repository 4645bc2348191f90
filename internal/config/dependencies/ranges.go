package dependencies

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/library"
)

// versionRange has alternatives, each with the bounds that a version must all meet.
type versionRange [][]bound

// bound is a condition such as >=4.2.0. The signs are those of Go.
type bound struct{ sign, version string }

var (
	// comparator finds the sign, the numbers, a wildcard and a pre-release in the forms of npm, pip, Poetry and Gradle.
	comparator   = regexp.MustCompile(`(\^|~=?|[<>=!]?=|[<>])?\s*v?(\d+(?:\.\d+)*)(\.[*xX+])*([-.]?[A-Za-z][\w.-]*)?`)
	hyphenRange  = regexp.MustCompile(`(\S+) +- +(\S+)`)
	interval     = regexp.MustCompile(`([\[(\]])\s*([\w.-]*)\s*,\s*([\w.-]*)\s*([\])\[])`) // of Maven and Gradle
	alternatives = regexp.MustCompile(`\|\|?`)
)

// parseRange returns nil for a text that is no range, such as a tag, a variable or an address.
func parseRange(text string) (r versionRange) {
	for _, m := range interval.FindAllStringSubmatch(text, -1) {
		r = append(r, intervalBounds(m[1], m[2], m[3], m[4]))
	}
	if r != nil {
		return r
	}
	for _, part := range alternatives.Split(hyphenRange.ReplaceAllString(text, ">=$1 <=$2"), -1) {
		var bounds []bound
		for _, m := range comparator.FindAllStringSubmatch(part, -1) {
			bounds = append(bounds, comparatorBounds(m[1], strings.Split(m[2], "."), m[3] != "", m[4])...)
		}
		rest := comparator.ReplaceAllString(part, "")
		if bounds == nil || strings.Trim(rest, ", ") != "" {
			return nil
		}
		r = append(r, bounds)
	}
	return r
}

func intervalBounds(opening, lowest, highest, closing string) (bounds []bound) {
	add := func(sign, version string, inclusive bool) {
		if inclusive {
			sign += "="
		}
		if version != "" {
			bounds = append(bounds, bound{sign, padded(strings.Split(version, "."))})
		}
	}
	add(">", lowest, opening == "[")
	add("<", highest, closing == "]")
	return bounds
}

func comparatorBounds(sign string, numbers []string, wildcard bool, preRelease string) []bound {
	version := padded(numbers) + preRelease
	// keeping admits the later versions that begin with the same n numbers.
	keeping := func(n int) []bound {
		next := slices.Clone(numbers[:min(max(n, 1), len(numbers))])
		last, _ := strconv.Atoi(next[len(next)-1]) // they are digits
		next[len(next)-1] = strconv.Itoa(last + 1)
		return []bound{{">=", version}, {"<", padded(next)}}
	}
	switch sign {
	case "^":
		zeros := slices.IndexFunc(numbers, func(n string) bool { return n != "0" })
		if zeros < 0 {
			zeros = len(numbers)
		}
		return keeping(zeros + 1)
	case "~":
		return keeping(2)
	case "~=":
		return keeping(len(numbers) - 1)
	case "", "=", "==":
		return keeping(len(numbers))
	case "!=":
		if wildcard {
			return []bound{{"!=*", strings.Join(numbers, ".") + "."}}
		}
	}
	return []bound{{sign, version}}
}

// padded returns a version with at least three numbers.
func padded(numbers []string) string {
	return strings.Join(numbers, ".") + strings.Repeat(".0", max(3-len(numbers), 0))
}

func (b bound) admits(version string) bool {
	order := library.Compare(version, b.version)
	switch b.sign {
	case ">=":
		return order >= 0
	case ">":
		return order > 0
	case "<=":
		return order <= 0
	case "<":
		return order < 0
	case "!=":
		return order != 0
	}
	return !strings.HasPrefix(version, b.version)
}

// admits reports whether a version is inside the range. As in npm, a pre-release is inside only if a bound names
// one of the same release. A nil range admits all versions.
func (r versionRange) admits(version string) bool {
	release, _, isPreRelease := strings.Cut(version, "-")
	return r == nil || slices.ContainsFunc(r, func(bounds []bound) bool {
		named := slices.ContainsFunc(bounds, func(b bound) bool { return strings.HasPrefix(b.version, release+"-") })
		excluded := slices.ContainsFunc(bounds, func(b bound) bool { return !b.admits(version) })
		return !excluded && (named || !isPreRelease)
	})
}

// starts returns the versions at which the alternatives begin.
func (r versionRange) starts() (versions []string) {
	for _, b := range slices.Concat(r...) {
		if b.sign == ">=" {
			versions = append(versions, b.version)
		}
	}
	return versions
}
