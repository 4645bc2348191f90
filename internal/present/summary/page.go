package summary

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/present/theme"
	"github.com/lockcheck/lockcheck/internal/run"
	"github.com/lockcheck/lockcheck/reports"
)

// PageFile is the name of a suite's page in the folder of its runs.
const PageFile = "index.html"

// generator marks our page, so that Save never replaces a user's file with the same name.
const generator = `<meta name="generator" content="lockcheck">`

var (
	//go:embed page.html
	source string
	//go:embed page.css
	ownStyle string
	//go:embed page.js
	script string

	style  = theme.Style + ownStyle
	layout = template.Must(theme.Template(PageFile).Parse(source))
)

// IsPage reports whether a file is the page of a suite.
func IsPage(path string) bool {
	text, err := os.ReadFile(path)
	return err == nil && bytes.Contains(text, []byte(generator))
}

// Save writes the page into the folder of the runs, and returns its absolute path. It replaces the page of
// an earlier suite, but no other file.
func (s *Summary) Save(dir string) (string, error) {
	path, err := filepath.Abs(filepath.Join(dir, PageFile))
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) && !IsPage(path) {
		return "", fmt.Errorf("%s is not a page of lockcheck, so it stays: choose another folder with --out", path)
	}
	text, err := s.Page()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil { // stories that pass leave no folder
		return "", err
	}
	f, err := os.CreateTemp(dir, "."+PageFile) // another suite may end at the same time
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return "", errors.Join(err, os.Remove(f.Name()))
	}
	return path, nil
}

// view is the data for the template.
type view struct {
	Policy string
	Style  template.CSS
	Script template.JS

	Lock, Class, Verdict, Meaning, Tally string

	Lists                                       []listView
	Findings                                    []findingView
	Answers                                     []explore.Answer
	Routes                                      []routeView
	Grids                                       []grid
	Accepted, Limits, Untested, Notes, Versions []string

	RoutesHeading, FixHeading, AcceptedHeading, LimitsHeading, UntestedHeading string

	Reach     string   // how many of an application's routes and races were reached, unless the headline says so
	Recording []string // the counts of an application's requests, and its phases

	Unreached                         []string
	UnreachedHeading, UnreachedAdvice string

	Files []reports.File // of the lock's usual options

	Departures        []string
	DeparturesHeading string

	Variants        []string
	VariantsHeading string
}

// listView is the part of the list of defects that has one heading.
type listView struct {
	Heading string
	Rows    []defectRow
}

type defectRow struct {
	reports.Defect
	Number int
	ID     string // of its details
}

// ShortPlace leaves out the folders of a long place, so that the row keeps to one line.
func (r defectRow) ShortPlace() string {
	const longest = 40
	if len(r.Place()) > longest {
		return filepath.Base(r.Place())
	}
	return r.Place()
}

// harmView is one finding of a defect.
type harmView struct {
	*checker.Harm
	Link string // to the page of its run, or ""
}

type findingView struct {
	checker.Story
	Run         *reports.Run
	Number      int // in the list of defects, or 0
	ID, Class   string
	Where, Also string
	Harms       []harmView
	Further     []string // reasons and crashes besides the story
	Catalogue   []labelled
	Diagram     template.HTML
	Link        string
}

// Page returns the suite as one HTML file that needs no network.
func (s *Summary) Page() (string, error) {
	v := view{
		Policy: theme.Policy(script, style), Style: template.CSS(style), Script: template.JS(script),
		Lock: strings.Join(s.locks, ", "), Class: string(s.Status), Tally: s.tally(),
		Answers: s.Answers, Routes: s.routeViews(), Grids: s.grids(), Accepted: harmLines(s.accepted), Limits: s.limitSentences(), Untested: s.untested(), Notes: s.notes(),
		RoutesHeading: routesHeading, FixHeading: fixHeading, AcceptedHeading: acceptedHeading, LimitsHeading: limitsHeading, UntestedHeading: untestedHeading,
		Unreached: harmLines(s.unreached()), UnreachedHeading: unreachedHeading, UnreachedAdvice: s.unreachedAdvice(),
		Departures: s.Library.Departures, DeparturesHeading: departuresHeading,
		Variants: s.variantLines(), VariantsHeading: variantsHeading,
	}
	v.Reach = s.reach()
	v.Recording = s.recording()
	if len(s.Coverage) > 0 {
		v.Files = s.Coverage[0].Files
	}
	if s.Program != "" {
		v.Lock = s.Program + " on " + v.Lock
	}
	if v.Verdict, v.Meaning = s.verdict(); s.Status == reports.Pass && (s.Stopped || s.known || s.partTested() != "") {
		v.Class = string(reports.Inconclusive)
	}
	for _, name := range slices.Sorted(maps.Keys(s.versions)) {
		v.Versions = append(v.Versions, strings.TrimSpace(name+" "+s.versions[name]))
	}
	for i, e := range s.entries() {
		shown, err := s.viewOf(e, i < mostFindings)
		if err != nil {
			return "", err
		}
		if e.defect != nil {
			shown.Number = i + 1
			v.list(defectRow{Defect: e.defect, Number: shown.Number, ID: shown.ID})
		}
		v.Findings = append(v.Findings, shown)
	}
	var b strings.Builder
	err := theme.Render(&b, layout, v)
	return b.String(), err
}

// list adds a row to the list of defects.
func (v *view) list(row defectRow) {
	if len(v.Lists) == 0 || v.Lists[len(v.Lists)-1].Heading != row.Heading() {
		v.Lists = append(v.Lists, listView{Heading: row.Heading()})
	}
	last := &v.Lists[len(v.Lists)-1]
	last.Rows = append(last.Rows, row)
}

// linkTo returns the address of a run's page, relative to the suite's, or "".
func linkTo(r *reports.Run) string {
	if r.Page == "" {
		return ""
	}
	return "./" + url.PathEscape(filepath.Base(r.Dir)) + "/" + run.PageFile
}

// anchor returns the id of a finding on the page.
func (s *Summary) anchor(f *finding) string {
	return fmt.Sprint("finding-", slices.Index(s.findings, f)+1)
}

func (s *Summary) viewOf(e entry, withDiagram bool) (findingView, error) {
	r := e.explanation()
	v := findingView{
		Story: r.Story(), Run: r, ID: s.anchor(e.finding), Class: string(r.Status),
		Where: nameOf(r), Also: strings.Join(e.also, "; "), Further: e.further(), Link: linkTo(r),
		Catalogue: s.fromCatalogue(e.finding),
	}
	for _, one := range e.defect {
		v.Harms = append(v.Harms, harmView{Harm: one.Harm(), Link: linkTo(one)})
	}
	if len(s.locks) > 1 {
		v.Where += ", on " + r.Backend
	}
	if r.Variant != "" {
		v.Where += ", variant " + r.Variant
	}
	if !withDiagram || len(r.Events) == 0 {
		return v, nil
	}
	var b strings.Builder
	o := r.Drawing(reports.Options{Embedded: true})
	err := reports.SVG(&b, r.Events, r.Report(), o)
	// Each diagram needs its own id for the hatching. Browsers do not draw a pattern from a folded finding.
	own := strings.NewReplacer(`id="frozen"`, `id="`+v.ID+`-frozen"`, `"url(#frozen)"`, `"url(#`+v.ID+`-frozen)"`)
	v.Diagram = template.HTML(own.Replace(b.String())) // made by our own writer, which escapes
	return v, err
}
