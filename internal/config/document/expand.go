package document

import (
	"slices"

	"go.yaml.in/yaml/v3"
)

// MaxDepth limits how deep the lists and mappings of a YAML document are nested.
const MaxDepth = 100

func tooDeep(line int) error {
	return errorf(line, "lists and mappings are nested more than %d deep: check the brackets and the indentation", MaxDepth)
}

// extent is what a node would take if its aliases were written out.
type extent struct {
	size  int // bytes of text, and one for each node
	depth int // levels of lists and mappings
}

// expander replaces aliases and merges in place. An alias shares the children of its anchor, so a
// document that is too large is refused before it takes any memory.
type expander struct {
	anchors map[*yaml.Node]extent // those that are complete
	size    int                   // of all that was visited
}

func expand(root *yaml.Node) (*yaml.Node, error) {
	e := expander{anchors: map[*yaml.Node]extent{}}
	if _, err := e.visit(root, 0); err != nil {
		return nil, err
	}
	return root, nil
}

// visit expands a node that is inside the given number of lists and mappings, and returns its depth.
func (e *expander) visit(n *yaml.Node, above int) (depth int, err error) {
	before := e.size
	switch n.Kind {
	case yaml.AliasNode:
		anchor, complete := e.anchors[n.Alias]
		if !complete {
			return 0, errorf(n.Line, "*%s is inside the value of &%[1]s, which would never end: move it out", n.Value)
		}
		value := n.Alias
		*n = yaml.Node{Kind: value.Kind, Style: value.Style, Tag: value.Tag, Value: value.Value, Content: value.Content, Line: n.Line, Column: n.Column}
		if e.size += anchor.size; e.size > MaxSize {
			return 0, errorf(n.Line, "with its aliases written out, the %v at this line: repeat less", ErrTooLarge)
		}
		depth = anchor.depth
	case yaml.ScalarNode:
		e.size += 1 + len(n.Value)
	default:
		if above >= MaxDepth {
			return 0, tooDeep(n.Line)
		}
		e.size++
		for i, child := range n.Content {
			below, err := e.visit(child, above+1)
			if err != nil {
				return 0, err
			}
			if n.Kind == yaml.MappingNode && i%2 == 1 && isMerge(n.Content[i-1]) {
				below-- // the entries join those of n
				if child.Kind == yaml.SequenceNode {
					below--
				}
			}
			depth = max(depth, below)
		}
		depth++
		if n.Kind == yaml.MappingNode {
			if err := merge(n); err != nil {
				return 0, err
			}
		}
	}
	if above+depth > MaxDepth {
		return 0, tooDeep(n.Line)
	}
	if n.Anchor != "" {
		n.Anchor, e.anchors[n] = "", extent{e.size - before, depth}
	}
	return depth, nil
}

func isMerge(key *yaml.Node) bool { return key.Tag == "!!merge" }

// merge replaces each key << of a mapping by the entries that it names. The mapping's own entries
// win, and then those that are named first.
func merge(n *yaml.Node) error {
	if !slices.ContainsFunc(n.Content, isMerge) {
		return nil
	}
	from := map[string]*yaml.Node{} // the mapping that supplies each key
	for entry := range slices.Chunk(n.Content, 2) {
		from[entry[0].Value] = n
	}
	var merged []*yaml.Node
	first := 0 // the line of the key <<
	for entry := range slices.Chunk(n.Content, 2) {
		key, sources := entry[0], entry[1:]
		if !isMerge(key) {
			merged = append(merged, entry...)
			continue
		}
		if first > 0 {
			return errorf(key.Line, "<< is given twice, first at line %d: write <<: [*a, *b]", first)
		}
		if first = key.Line; sources[0].Kind == yaml.SequenceNode {
			sources = sources[0].Content
		}
		for _, source := range sources {
			if source.Kind != yaml.MappingNode {
				return errorf(source.Line, "<< merges only mappings: write <<: *a or <<: [*a, *b], where &a and &b mark mappings")
			}
			for entry := range slices.Chunk(source.Content, 2) {
				// A key that the source has twice stays twice, for the caller to report.
				if name := entry[0].Value; from[name] == nil || from[name] == source {
					from[name], merged = source, append(merged, entry...)
				}
			}
		}
	}
	n.Content = merged
	return nil
}
