package manual

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// visibleCommands returns the commands that users see, with the root first.
func visibleCommands(c *cobra.Command) []*cobra.Command {
	c.InheritedFlags() // makes cobra merge the flags, wherever this command comes from
	all := []*cobra.Command{c}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			all = append(all, visibleCommands(sub)...)
		}
	}
	return all
}

// longDescription returns a command's long description.
func longDescription(c *cobra.Command) string {
	if c.Long != "" {
		return c.Long
	}
	return c.Short + "."
}

// commands returns the page of all commands. A flag or a note that several commands share stands only under the first.
func commands(root *cobra.Command, flags Flags) []byte {
	d := newDocument("Commands",
		"This page has every command and flag. A flag that several commands share is explained under the first of them. "+
			"The guide to CI lists the [exit statuses](../ci.md#exit-status).")
	var all []*cobra.Command
	var links []string
	for _, c := range visibleCommands(root) {
		if c.Parent() == root {
			all = append(all, c)
			links = append(links, commandLink(c))
		}
	}
	d.paragraph(strings.Join(links, " · "))
	d.paragraph("All commands take these flags:")
	d.code(root.PersistentFlags().FlagUsagesWrapped(pageWidth))
	explained := explanations{}
	for _, c := range all {
		d.heading(2, c.CommandPath())
		d.paragraph(prose(longDescription(c)))
		d.code(strings.TrimSpace(c.UseLine() + "\n\n" + c.Example))
		d.flags(c, flags(c), explained)
		if notes := c.Annotations[Notes]; notes != "" && explained.owner(notes, c) == c {
			d.paragraph(prose(notes))
		}
	}
	return d.Bytes()
}

// pageWidth is the width of the lists of flags, in columns.
const pageWidth = 110

// explanations has, for each text, the command under which the page prints it.
type explanations map[string]*cobra.Command

// owner returns the command that has a text. That is c, unless an earlier command has the text.
func (e explanations) owner(text string, c *cobra.Command) *cobra.Command {
	if e[text] == nil {
		e[text] = c
	}
	return e[text]
}

// flags explains the flags of c that no earlier command has, and links to the others.
func (d *document) flags(c *cobra.Command, sections []Section, explained explanations) {
	var own Section
	var earlier []*cobra.Command
	shared := map[*cobra.Command][]string{}
	for _, section := range sections {
		for _, f := range section.Flags {
			owner := explained.owner(Section{Flags: []*pflag.Flag{f}}.Text(0), c)
			if owner == c {
				own.Flags = append(own.Flags, f)
				continue
			}
			if shared[owner] == nil {
				earlier = append(earlier, owner)
			}
			shared[owner] = append(shared[owner], "--"+f.Name)
		}
	}
	if own.Flags != nil {
		d.code(own.Text(pageWidth))
	}
	for _, owner := range earlier {
		d.paragraph(fmt.Sprintf("As for %s: %s.", commandLink(owner), codes(shared[owner], ", ")))
	}
}

func commandLink(c *cobra.Command) string {
	return fmt.Sprintf("[%s](#%s)", code(c.Name()), anchor(c.CommandPath()))
}

// prose formats indented lines, which are examples, as code.
func prose(text string) string {
	var b strings.Builder
	fence := func() { b.WriteString("```\n") }
	inside := false
	for _, l := range strings.Split(text, "\n") {
		if indented := strings.HasPrefix(l, "  ") || strings.HasPrefix(l, "\t"); indented != inside {
			inside = indented
			fence()
		}
		b.WriteString(l + "\n")
	}
	if inside {
		fence()
	}
	return b.String()
}

// anchor returns the link to a heading, in GitHub's format.
func anchor(heading string) string {
	return strings.ReplaceAll(strings.ToLower(heading), " ", "-")
}
