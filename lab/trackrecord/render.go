package trackrecord

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// Schema is the version of the JSON format. Within one version, fields are only added.
const Schema = "lockcheck-track-record/v1"

// record is the JSON format.
type record struct {
	Schema  string   `json:"schema"`
	Results []Result `json:"results"`
}

// Read reads results from a file. A missing file has no results.
func Read(file string) ([]Result, error) {
	b, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var r record
	if err := json.Unmarshal(b, &r); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if r.Schema != Schema {
		return nil, fmt.Errorf("%s: the schema is %q: this version reads %q", file, r.Schema, Schema)
	}
	return r.Results, nil
}

// Merge replaces old results by fresh ones, in the order and with the wording of
// Reports. It drops results whose report no longer exists.
func Merge(old, fresh []Result) []Result {
	var all []Result
	results := slices.Concat(fresh, old)
	for _, r := range Reports() {
		i := slices.IndexFunc(results, func(x Result) bool { return x.Scenario == r.Scenario })
		if i < 0 {
			continue
		}
		x := results[i]
		x.Report, x.URL, x.Kind, x.Wrong = r.Public, r.URL, r.Kind, r.Wrong
		x.Subject.What, x.Control.What = r.Subject.What, r.Control.What
		if r.Release == nil {
			x.Release = nil
		} else if x.Release != nil {
			release := *x.Release
			release.Note = r.Release.Note
			x.Release = &release
		}
		all = append(all, x)
	}
	return all
}

// JSON returns the results for programs.
func JSON(results []Result) ([]byte, error) {
	b, err := json.MarshalIndent(record{Schema, results}, "", "  ")
	return append(b, '\n'), err
}

// page is docs/track-record.md without the public reports, which replace {{reports}} and {{releases}}.
//
//go:embed page.tmpl
var page string

// closeness says how close a reproduction is to its report.
type closeness int

const (
	sameSoftware closeness = iota
	otherSoftware
	imitation
)

// closeness takes the subject for the software of the report if its description names the report's repository.
func (r Result) closeness() closeness {
	repository, _, _ := strings.Cut(path.Base(r.Report), "#")
	switch {
	case strings.HasPrefix(r.Subject.Client, "lockcheck mutant "):
		return imitation
	case strings.Contains(r.Subject.What, repository):
		return sameSoftware
	}
	return otherSoftware
}

// Markdown returns the page for people.
func Markdown(results []Result) []byte {
	count := map[closeness]int{}
	for _, r := range results {
		count[r.closeness()]++
	}
	var b strings.Builder
	b.WriteString(summary(results))
	fmt.Fprintf(&b, "Of the scenarios, %d run the software that the report is about, %d run other real software that fails in the same way, and %d run our imitation of the flaw.\n",
		count[sameSoftware], count[otherSoftware], count[imitation])
	if all := differences(results); all != "" {
		b.WriteString("\nThese runs had another result:\n\n" + all)
	}
	return []byte(strings.NewReplacer("{{reports}}", b.String(), "{{releases}}", releases(results)).Replace(page))
}

// releases returns the table of the releases that ran beside a mutant.
func releases(results []Result) string {
	var b strings.Builder
	b.WriteString("| report | release | result | note |\n|---|---|---|---|\n")
	for _, r := range results {
		if o := r.Release; o != nil {
			fmt.Fprintf(&b, "| [%s](%s) | `%s` | %s | %s |\n", r.Report, r.URL, o.Library, o.Words(), o.Note)
		}
	}
	return b.String()
}

// summary counts the subjects and controls whose runs all came out as expected.
func summary(results []Result) string {
	reproduced, clean, fewest := 0, 0, 0
	for i, r := range results {
		if r.Subject.AsExpected == r.Subject.Runs {
			reproduced++
		}
		if r.Control.AsExpected == r.Control.Runs {
			clean++
		}
		if runs := min(r.Subject.Runs, r.Control.Runs); i == 0 || runs < fewest {
			fewest = runs
		}
	}
	return fmt.Sprintf("Of %d reports, %d were reproduced in every run, and %d controls were clean in every run. Each ran at least %d times.\n",
		len(results), reproduced, clean, fewest)
}

func differences(results []Result) string {
	var b strings.Builder
	for _, r := range results {
		for _, o := range []Outcome{r.Subject, r.Control} {
			for _, u := range o.Differences {
				fmt.Fprintf(&b, "- `%s`, %s (%d of %d as expected): %s\n", o.Scenario, o.What, o.AsExpected, o.Runs, u)
			}
		}
	}
	return b.String()
}
