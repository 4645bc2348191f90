package shell

import (
	"slices"
	"strings"
	"testing"
)

func TestFieldsReadsQuotes(t *testing.T) {
	for line, want := range map[string][]string{
		`java -cp 'a:lib/*' Main`:          {"java", "-cp", "a:lib/*", "Main"},
		`java -cp a:"lib/*" -D'a b'`:       {"java", "-cp", "a:lib/*", "-Da b"},
		` "./my lock"  --name='a b' '' `:   {"./my lock", "--name=a b", ""},
		`x 'it'\''s' "a \"b\"" '{"a": 1}'`: {"x", "it's", `a "b"`, `{"a": 1}`},
		`/o'brien/x lib/* 'a $b'`:          {"/o'brien/x", "lib/*", "a $b"},
	} {
		if got := Fields(line); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestFieldsKeepsWhatIsNotQuoted(t *testing.T) {
	for _, line := range []string{
		``, `java -cp a:lib/* Outer$Inner`, `x; y | z #1 ~ {client}`, `a\b c\ d\`, `x 'open "too`,
		`/o'brien/lock /o'brien/settings`, `x {"a":"b"} --list=["c"]`, `node -e require('./lock')`, `sh -c "$LOCK"`,
	} {
		if got := Fields(line); !slices.Equal(got, strings.Fields(line)) {
			t.Errorf("%s: got %q", line, got)
		}
	}
}
