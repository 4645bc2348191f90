package scenarios

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lockcheck/lockcheck/internal/config/document"
)

// Edit says how a scenario differs from another one.
type Edit struct {
	Comment string            // replaces the comments at the beginning of the file
	Fields  map[string]string // the new values of fields, as YAML; "" removes the field
	Omit    []string          // kinds of faults whose steps and entries in the nemesis are removed
	// Messages replaces the faults at single messages.
	Messages []MessageFault
}

// Edit returns a changed copy of the scenario, with a new Source. Fields that do not
// change keep their comments. Aliases and merges are written out.
func (s *Scenario) Edit(e Edit) (*Scenario, error) {
	root, err := document.YAML(s.Source)
	if err != nil {
		return nil, err
	}
	root.Style = 0 // a JSON file becomes YAML
	changes := maps.Clone(e.Fields)
	if changes == nil {
		changes = map[string]string{}
	}
	changes["messages"] = ""
	for _, f := range e.Messages {
		changes["messages"] += "- " + f.YAML() + "\n"
	}
	given := map[string][]*yaml.Node{}
	for i := 0; i+1 < len(root.Content); i += 2 {
		name, value := root.Content[i], root.Content[i+1]
		if i == 0 {
			name.HeadComment = ""
		}
		if name.Value == "steps" || name.Value == "nemesis" {
			if value = e.omit(value); len(value.Content) == 0 {
				continue
			}
		}
		given[name.Value] = []*yaml.Node{name, value}
	}
	root.Content = nil
	for _, f := range scenarioFields(new(Scenario)) {
		field := given[f.name]
		if text, changed := changes[f.name]; changed {
			field = nil
			if text != "" {
				field = []*yaml.Node{{Kind: yaml.ScalarNode, Value: f.name}, parsed(text)}
			}
		}
		root.Content = append(root.Content, field...)
	}
	root.HeadComment = strings.TrimRight(e.Comment, "\n")
	var b bytes.Buffer
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	if err := enc.Encode(root); err != nil {
		return nil, err
	}
	return Parse(s.File, b.Bytes())
}

// parsed returns the node of a YAML value. Invalid YAML becomes a string.
func parsed(text string) *yaml.Node {
	var doc yaml.Node
	if err := yaml.Unmarshal([]byte(text), &doc); err != nil || len(doc.Content) == 0 {
		return &yaml.Node{Kind: yaml.ScalarNode, Value: text}
	}
	return doc.Content[0]
}

// omit returns a list of steps or of entries of the nemesis, without those of omitted faults.
func (e Edit) omit(list *yaml.Node) *yaml.Node {
	kept := *list
	kept.Content = slices.DeleteFunc(slices.Clone(kept.Content), func(item *yaml.Node) bool {
		for i := 0; i+1 < len(item.Content); i += 2 {
			if slices.Contains([]string{"fault", "heal", "await"}, item.Content[i].Value) && slices.Contains(e.Omit, item.Content[i+1].Value) {
				return true
			}
		}
		return false
	})
	return &kept
}
