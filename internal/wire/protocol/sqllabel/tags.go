package sqllabel

import (
	"bytes"
	"cmp"
	"net/url"
	"regexp"
)

// taggedLine matches a line of source code in a comment, as sqlcommenter, marginalia and the query logs of Rails write it.
var taggedLine = regexp.MustCompile(`[\w./@+~-]{1,200}\.(?:[cm]?[jt]sx?|py|rb|php|go|java|kt|scala):\d{1,7}`)

// originOf returns the first FILE:LINE in the comments of some statements, or "".
func (d Dialect) originOf(sql []byte) string {
	for tagged := bytes.Contains(sql, []byte("/*")); tagged && len(sql) > 0; {
		kind, n := d.scan(sql)
		if kind == blank && sql[0] == '/' {
			decoded, _ := url.PathUnescape(string(sql[:n])) // "" if the comment is not encoded
			if origin := taggedLine.FindString(cmp.Or(decoded, string(sql[:n]))); origin != "" {
				return origin
			}
		}
		sql = sql[n:]
	}
	return ""
}
