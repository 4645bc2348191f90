package sqllabel

import (
	"bytes"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// dataVerbs lists the statements in which every value is a literal or a parameter. Others may have a
// password without quotes.
var dataVerbs = scan.Words("SELECT INSERT UPDATE DELETE REPLACE MERGE WITH")

// statementText returns a statement as it was written, with an ellipsis for each literal. It returns
// "" unless the statement reads or changes rows.
func statementText(tokens []token) string {
	if dataVerbs.Find(tokens[0].text) == "" {
		return ""
	}
	var text []byte
	for i, t := range tokens {
		if t.gap && i > 0 {
			text = append(text, ' ')
		}
		switch {
		case t.kind == literal && bytes.IndexByte(t.text, '\\') >= 0: // it may hide the rest of the statement
			return ""
		case t.kind == literal:
			text = append(text, label.Ellipsis...)
		case t.kind == word:
			text = label.AppendMasked(text, bytes.Trim(t.text, "\"`"))
		default:
			text = append(text, t.text...)
		}
	}
	return label.TextOf(string(text))
}
