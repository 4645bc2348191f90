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

// The titles of the page's tables say how close a reproduction is to its report.
const (
	sameSoftware  = "The software that the report is about"
	otherSoftware = "Other real software that fails in the same way"
	imitation     = "Our imitation of the flaw"
)

// closeness returns the title of the table that lists the result. The subject is the software
// of the report if its description names the report's repository.
func (r Result) closeness() string {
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
	var b strings.Builder
	b.WriteString(summary(results))
	for _, title := range []string{sameSoftware, otherSoftware, imitation} {
		rows := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return r.closeness() != title })
		if len(rows) == 0 {
			continue
		}
		fmt.Fprintf(&b, "\n### %s: %d\n\n| report | what goes wrong | scenario | what runs | control |\n|---|---|---|---|---|\n", title, len(rows))
		for _, r := range rows {
			fmt.Fprintf(&b, "| [%s](%s) | %s | [`%s`](../scenarios/bugs/%s.yaml) | %s | %s |\n",
				r.Report, r.URL, r.Wrong, r.Scenario, r.Scenario, r.Subject.brief(), r.Control.brief())
		}
	}
	if all := differences(results); all != "" {
		b.WriteString("\n### Runs with another result\n\n" + all)
	}
	return []byte(strings.NewReplacer("{{reports}}", b.String(), "{{releases}}", releases(results)).Replace(page))
}

// releases returns the table of the releases that ran beside a mutant.
func releases(results []Result) string {
	var b strings.Builder
	b.WriteString("| report | release | result | note |\n|---|---|---|---|\n")
	for _, r := range results {
		if o := r.Release; o != nil {
			fmt.Fprintf(&b, "| %s | `%s` | %s | %s |\n", r.Report, o.Library, o.Words(), o.Note)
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

// brief describes what was run. A mutant or its correct twin needs only its name.
func (o Outcome) brief() string {
	return strings.TrimPrefix(strings.TrimPrefix(o.What, "mutant "), "correct twin ")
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
