package dependencies

import (
	"strings"
	"testing"
)

func TestRangesOfEachTool(t *testing.T) {
	for _, c := range []struct{ text, inside, outside string }{
		{"^4.2.0", "4.2.0 4.9.1", "4.1.9 5.0.0 5.0.0-beta.2"},
		{"^0.9.2", "0.9.5", "0.10.0"},
		{"^0", "0.10.0", "1.0.0"},
		{"^5.0.0-beta.1", "5.0.0-beta.2 5.1.0", "4.2.0 5.1.0-rc.1"},
		{">=4.2.0", "9.0.0", "5.0.0-beta.2"},
		{"~5.3", "5.3.9", "5.4.0"},
		{"~5", "5.8.0", "6.0.0"},
		{"4.2", "4.2.7", "4.3.0"},
		{"4.x.x || >= 6 <7", "4.1.0 6.1.0", "5.0.0 7.0.0"},
		{"4.2.0 - 5.1.0", "4.2.0 5.1.0", "5.1.1"},
		{"~=2.8.0", "2.8.3", "2.9.0"},
		{"~=2.8", "2.11.0", "3.0.0"},
		{"==5.*", "5.2.1", "6.0.0"},
		{">4.0, !=4.5.1, !=4.6.*, <=5", "4.5.2 5.0.0", "4.0.0 4.5.1 4.6.3 5.0.1"},
		{"3.+", "3.27.2", "4.8.0"},
		{"[3.17,4.0)", "3.17.0 3.52.0", "3.16.9 4.0.0"},
		{"(,3.0],]4.0,)", "3.0.0 4.8.0", "3.1.0 4.0.0"},
	} {
		r := parseRange(c.text)
		for versions, want := range map[string]bool{c.inside: true, c.outside: false} {
			for version := range strings.FieldsSeq(versions) {
				if r.admits(version) != want {
					t.Errorf("%s admits %s: %v", c.text, version, !want)
				}
			}
		}
	}
	for _, text := range []string{"", "*", "latest", "${v2}", "github:acme/lock2#v4", "@ git+https://example.com/a@1.0", "=> ../fork v1.0.0"} {
		if r := parseRange(text); r != nil {
			t.Errorf("%q is read as %v", text, r)
		}
	}
}
