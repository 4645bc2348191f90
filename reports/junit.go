package reports

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"strings"
	"time"
)

// JUnit writes cases in the XML that continuous integration reads as tests,
// with one suite per scenario. A violation is a failure, with the report and
// its diagram as text. A run that proved nothing is an error, and so is a command
// that did not finish. A case that did not run is skipped.
// The format has no standard; this is the part of
// https://github.com/testmoapp/junitxml that GitLab, Jenkins and GitHub's
// actions agree on.
func JUnit(w io.Writer, name string, cases []Case) error {
	return Overview{}.JUnit(w, name, cases)
}

// JUnit is like the function [JUnit]. The overview becomes the properties of the first suite, because the root has none.
func (o Overview) JUnit(w io.Writer, name string, cases []Case) error {
	doc := junitSuites{Name: name, junitCounts: countJUnit(cases)}
	var order []string
	byScenario := map[string][]Case{}
	for _, c := range cases {
		scenario := "left out"
		if c.Group != "" {
			scenario = c.Group
		} else if c.Run != nil {
			scenario = cmp.Or(c.Run.Scenario, name)
		} else if c.Outcome == Passed {
			scenario = name
		}
		if _, known := byScenario[scenario]; !known {
			order = append(order, scenario)
		}
		byScenario[scenario] = append(byScenario[scenario], c)
	}
	for _, scenario := range order {
		group := byScenario[scenario]
		suite := junitSuite{Name: scenario, junitCounts: countJUnit(group)}
		if parts := o.parts(); parts != nil && doc.Suites == nil {
			suite.Properties = &junitPropertyList{parts}
		}
		named := map[string]int{} // GitLab shows only the first of several cases with one name
		for _, c := range group {
			j := junitCaseOf(scenario, c)
			if named[j.Name]++; named[j.Name] > 1 {
				j.Name += fmt.Sprintf(" (%d)", named[j.Name])
			}
			suite.Cases = append(suite.Cases, j)
		}
		doc.Suites = append(doc.Suites, suite)
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	enc := xml.NewEncoder(w)
	enc.Indent("", "  ")
	if err := enc.Encode(doc); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

type junitSuites struct {
	XMLName xml.Name `xml:"testsuites"`
	Name    string   `xml:"name,attr"`
	junitCounts
	Suites []junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name string `xml:"name,attr"`
	junitCounts
	Properties *junitPropertyList `xml:"properties,omitempty"`
	Cases      []junitCase        `xml:"testcase"`
}

type junitCounts struct {
	Tests    int    `xml:"tests,attr"`
	Failures int    `xml:"failures,attr"`
	Errors   int    `xml:"errors,attr"`
	Skipped  int    `xml:"skipped,attr"`
	Time     string `xml:"time,attr"`
}

type junitCase struct {
	Name       string             `xml:"name,attr"`
	Class      string             `xml:"classname,attr"`
	Time       string             `xml:"time,attr"`
	Properties *junitPropertyList `xml:"properties,omitempty"`
	Failure    *junitProblem      `xml:"failure"`
	Error      *junitProblem      `xml:"error"`
	Skipped    *junitProblem      `xml:"skipped"`
	Output     string             `xml:"system-out,omitempty"`
}

type junitPropertyList struct {
	Property []junitProperty `xml:"property"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitProblem struct {
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr,omitempty"`
	Text    string `xml:",cdata"`
}

func countJUnit(cases []Case) junitCounts {
	var duration time.Duration
	for _, c := range cases {
		duration += c.duration()
	}
	return junitCounts{
		Tests: len(cases), Failures: countOutcome(cases, Failed), Errors: countOutcome(cases, Errored), Skipped: countOutcome(cases, Skipped),
		Time: seconds(duration),
	}
}

func junitCaseOf(scenario string, c Case) junitCase {
	j := junitCase{Name: c.name(), Class: "lockcheck." + scenario, Time: seconds(c.duration())}
	if r := c.Run; r != nil {
		j.Properties = &junitPropertyList{}
		for _, p := range []junitProperty{{"seed", fmt.Sprint(r.Seed)}, {"folder", r.Dir}, {"again", r.Replay}} {
			if p.Value != "" {
				j.Properties.Property = append(j.Properties.Property, p)
			}
		}
	}
	problem := &junitProblem{Message: c.Message, Text: xmlText(textWithMessage(c))}
	switch c.Outcome {
	case Failed:
		problem.Type = "violation"
		if c.Run != nil && c.Run.Status != Violation {
			problem.Type = "not as expected"
		}
		j.Failure = problem
	case Errored:
		problem.Type = "not finished"
		if c.Run != nil {
			problem.Type = string(c.Run.Status)
		} else if c.Group != "" {
			problem.Type = string(Inconclusive)
		}
		j.Error = problem
	case Skipped:
		j.Skipped = problem
	case Passed:
		if c.Group != "" {
			j.Output = c.Message
		}
	}
	return j
}

// textWithMessage returns the text of a case, with its message first unless the text has it. GitLab shows only the text.
func textWithMessage(c Case) string {
	switch {
	case c.Text == "":
		return c.Message
	case strings.Contains(strings.Join(strings.Fields(c.Text), " "), c.Message): // a report wraps its lines
		return c.Text
	}
	return c.Message + "\n\n" + c.Text
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }

// xmlText drops characters that XML forbids even when escaped.
func xmlText(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' && r != '\n' && r != '\t' || r == 0xFFFE || r == 0xFFFF {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, "?"))
}
