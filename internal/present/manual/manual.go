// Package manual writes the reference manual from the program itself: its
// commands, the fields of scenario files, and everything that is registered.
// The output does not depend on the machine, so that a test can compare it
// with the committed files.
package manual

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Page is a file of the manual.
type Page struct {
	Name string // "commands.md"
	Text []byte
}

// Status is an exit status and its meaning.
type Status struct {
	Code    int
	Meaning string
}

// Section is a part of a command's flags, under its heading.
type Section struct {
	Title string
	Flags []*pflag.Flag
}

// Text lists the flags in their order, wrapped to width columns.
func (s Section) Text(width int) string {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	set.SortFlags = false
	for _, f := range s.Flags {
		set.AddFlag(f)
	}
	return strings.TrimRight(set.FlagUsagesWrapped(width), "\n")
}

// Flags returns the flags of a command as its help lists them.
type Flags func(c *cobra.Command) []Section

// Notes is the annotation of a command with the text that follows its flags.
const Notes = "notes"

// Markdown returns the generated pages of docs/reference.
func Markdown(root *cobra.Command, flags Flags) ([]Page, error) {
	root.InitDefaultCompletionCmd() // cobra would only add it when a command is executed
	scenarioPage, err := scenario()
	if err != nil {
		return nil, fmt.Errorf("scenario.md: %w", err)
	}
	return []Page{{"commands.md", commands(root, flags)}, {"scenario.md", scenarioPage}}, nil
}

// document is a Markdown page in progress.
type document struct{ bytes.Buffer }

// newDocument starts a page.
func newDocument(title string, about ...string) *document {
	d := &document{}
	fmt.Fprintf(d, "<!-- `make docs` writes this page from the program. Change the program, not this page. -->\n\n# %s\n", title)
	for _, a := range about {
		d.paragraph(a)
	}
	return d
}

func (d *document) heading(level int, text string) {
	fmt.Fprintf(d, "\n%s %s\n", strings.Repeat("#", level), text)
}

func (d *document) paragraph(text string) { fmt.Fprintf(d, "\n%s\n", strings.TrimSpace(text)) }

func (d *document) code(text string) {
	fmt.Fprintf(d, "\n```\n%s\n```\n", strings.TrimRight(text, "\n "))
}

// table writes rows below column titles.
func (d *document) table(heads []string, rows [][]string) {
	d.WriteByte('\n')
	d.row(heads)
	d.row(strings.Split(strings.Repeat("---,", len(heads)-1)+"---", ","))
	for _, r := range rows {
		d.row(r)
	}
}

func (d *document) row(cells []string) {
	for _, c := range cells {
		c = strings.ReplaceAll(strings.ReplaceAll(c, "\n", " "), "|", `\|`)
		fmt.Fprintf(d, "| %s ", c)
	}
	d.WriteString("|\n")
}

// code formats a word as code; "" stays "".
func code(word string) string {
	if word == "" {
		return ""
	}
	return "`" + word + "`"
}

// codes formats each word as code, and joins the words.
func codes(words []string, separator string) string {
	var all []string
	for _, w := range words {
		all = append(all, code(w))
	}
	return strings.Join(all, separator)
}
