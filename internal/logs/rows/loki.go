package rows

import (
	"encoding/json"
	"slices"
)

// lokiEntries returns the entries in an answer of Loki's API, each with the labels of its stream. It
// returns nil for any other row.
func lokiEntries(r *Row) (entries []Row) {
	if string(Find(r.Cells, "data.resultType").Text) != "streams" {
		return nil
	}
	var streams []struct {
		Stream json.RawMessage
		Values [][2]string
	}
	if json.Unmarshal(Find(r.Cells, "data.result").JSON, &streams) != nil {
		return nil
	}
	for _, s := range streams {
		var labels Row
		labels.addFields(s.Stream)
		for _, v := range s.Values {
			cells := []Cell{{Name: timeName, Text: []byte(v[0])}, {Name: []byte("message"), Text: []byte(v[1])}}
			entries = append(entries, Row{Line: r.Line, Cells: slices.Concat(cells, labels.Cells)})
		}
	}
	return entries
}
