package document

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"unicode/utf16"

	"go.yaml.in/yaml/v3"
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var file []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		file = order.AppendUint16(file, unit)
	}
	return string(file)
}

func valueOf(t *testing.T, file string) (v any) {
	t.Helper()
	root, err := YAML([]byte(file))
	if err == nil {
		err = root.Decode(&v)
	}
	if err != nil {
		t.Fatalf("%.200q: %v", file, err)
	}
	return v
}

func wantError(t *testing.T, file string, err error, want string) {
	t.Helper()
	if got := fmt.Sprintf("%s: %v", Place("f", err), err); !strings.HasPrefix(got, want) {
		t.Errorf("%.80q:\n got %s\nwant %s", file, got, want)
	}
}

func TestWaysToSaveAFileGiveTheSameValue(t *testing.T) {
	const text = "a: Zürich 🔒\nb: |\n  one\n  two\n"
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	want := map[string]any{"a": "Zürich 🔒", "b": "one\ntwo\n"}
	for _, file := range []string{
		text, windows, "\ufeff" + windows, "\ufeff\ufeff" + text, "---\n" + text + "---\n",
		inUTF16(binary.LittleEndian, "\ufeff"+windows), inUTF16(binary.BigEndian, "\ufeff"+text), inUTF16(binary.LittleEndian, text),
		"{\n\t\"a\": \"Zürich 🔒\",\n\t\"b\": \"one\\ntwo\\n\"\n}",
	} {
		if got := valueOf(t, file); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v", file, got)
		}
	}
}

var merges = []string{
	"[&a {x: 1, y: 1}, {<<: *a, y: 2}, {y: 2, <<: *a}, *a]",
	"[&a {x: 1}, &b {x: 2, y: 2}, {<<: [*a, *b]}, {<<: [*b, *a]}]",
	"[&a {x: 1}, &b {<<: *a, y: 2}, {in: {<<: *b, x: 3}}, {<<: {z: 1}}]",
	"[&k key, {*k : &l [1, *k]}, *l, {'<<': 1}, &k other, *k]",
}

func TestMergesMeanWhatTheyMeanToTheYAMLPackage(t *testing.T) {
	for _, file := range merges {
		var want any
		if err := yaml.Unmarshal([]byte(file), &want); err != nil {
			t.Fatal(err)
		}
		if got := valueOf(t, file); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %v\nwant %v", file, got, want)
		}
	}
}

func TestAChainOfMergesIsNoNesting(t *testing.T) {
	file := "- &a {x: 1}\n"
	for range MaxDepth {
		file += "- &b {<<: *a}\n- &a {<<: [*b]}\n"
	}
	if all := valueOf(t, file).([]any); !reflect.DeepEqual(all[2*MaxDepth], all[0]) {
		t.Errorf("the chain ends with %v", all[2*MaxDepth])
	}
}

var slipsInYAML = map[string]string{
	"# nothing\n---\n":              "f: file is empty",
	"\x7fELF\x02\x00":               "f: file is not text",
	"\xff\xfea":                     "f: file is not text",
	"a: 1\r\nb: Z\xfcrich\r\n":      "f:2: the byte 0xfc is not UTF-8: save",
	"a: 1\nb: \x1b[0m\n":            "f:2: this line has the control character U+001B",
	"```yaml\na: 1\n```\n":          "f:1: not YAML: this line is a code fence",
	"a:\n\tb: 1\n":                  "f:2: not YAML: this line is indented with a tab",
	"a:\u00a01\nb: 2\n":             "f:1: not YAML: this line has a no-break space",
	"a: 1\nb: “c: d”\n":             "f:2: not YAML: this line has curly quotes",
	"a: 1\n<<<<<<< HEAD\nb: 2\n":    "f:2: not YAML: this line marks a conflict",
	"a: 1\nb: [c\nd: 2\n":           "f:2: not YAML: did not find expected",
	"a: 1\nb: \"C:\\work\"\n":       "f:2: not YAML: found unknown escape character: put text with backslashes in single quotes",
	"a: 1\n---\nb: 2\n":             "f:2: a second YAML document",
	"# *b\na: &bb 1\nc: *bb\nd: *b": "f:4: *b has no anchor",
	"a: &a\n  b: [*a]\n":            "f:2: *a is inside the value of &a",
	"a: &a\n  <<: *a\n":             "f:2: *a is inside the value of &a",
	"a: &a [1]\nb:\n  <<: *a\n":     "f:1: << merges only mappings",
	"a: &a {}\n<<: *a\n<<: *a\n":    "f:3: << is given twice, first at line 2",
}

func TestSlipsInYAMLNameTheirLineAndCause(t *testing.T) {
	for file, want := range slipsInYAML {
		_, err := YAML([]byte(file))
		wantError(t, file, err, want)
	}
}

func TestLimitsOfYAML(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	copies := func(n int) string { return "- &a " + strings.Repeat("x", 1023) + strings.Repeat("\n- *a", n-1) }
	laughs := "- &l0 [lol]\n"
	for i := range 80 {
		laughs += fmt.Sprintf("- &l%d [*l%d, *l%[2]d]\n", i+1, i)
	}
	for _, file := range []string{nested(MaxDepth), copies(MaxSize/1024 - 1), strings.Repeat("x", MaxSize)} {
		if _, err := YAML([]byte(file)); err != nil {
			t.Errorf("%.80q: %v", file, err)
		}
	}
	for file, want := range map[string]string{
		nested(MaxDepth + 1):                      "f:1: lists and mappings are nested more than 100 deep",
		nested(100_000):                           "f:1: lists and mappings are nested more than 100 deep",
		"- &a " + nested(MaxDepth-1) + "\n- [*a]": "f:2: lists and mappings are nested more than 100 deep",
		copies(MaxSize / 1024):                    "f:4096: with its aliases written out, the file is larger than 4 MiB",
		laughs:                                    "f:20: with its aliases written out, the file is larger than 4 MiB",
		strings.Repeat("x", MaxSize+1):            "f: file is larger than 4 MiB",
	} {
		_, err := YAML([]byte(file))
		wantError(t, file, err, want)
	}
}

func TestOnlyTheBeginningOfAHugeFileIsRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "huge")
	if err := errors.Join(os.WriteFile(path, nil, 0o600), os.Truncate(path, 3*MaxSize)); err != nil {
		t.Fatal(err)
	}
	file, err := ReadFile(path)
	if _, refusal := Text(file); err != nil || len(file) != MaxSize+1 || !errors.Is(refusal, ErrTooLarge) {
		t.Errorf("read %d bytes, %v, %v", len(file), err, refusal)
	}
}

type sample struct{ Names []string }

var slipsInJSON = map[string]string{
	" \n":                            "f: file is empty",
	"{\n\"names\": [\"a\",\n]}":      "f:2: JSON allows no comma",
	"{\n// why\n}":                   "f:2: JSON has no comments",
	"{\n'names': []}":                "f:2: JSON has no single quotes",
	"{\r\n“names”: []}":              "f:2: not JSON: this line has curly quotes",
	"```json\n{}\n```":               "f:1: not JSON: this line is a code fence",
	"{\n\"names\": \"a\"}":           "f:2: names must be a list in brackets, not a JSON string",
	"{\"names\": [\"x\"],\n\"x\":1}": `f:2: unknown field "x"`,
	"{\n\"names\": [\n":              "f:2: the file ends too early",
	"{}\n\n{}":                       "f:3: unexpected data",
	strings.Repeat("[", 100_000):     "f:1: not JSON: exceeded max depth",
}

func TestSlipsInJSONNameTheirLineAndCause(t *testing.T) {
	for text, want := range slipsInJSON {
		wantError(t, text, JSON([]byte(text), new(sample)), want)
	}
}

// FuzzYAML checks that a file is refused, or gives a tree within the limits that needs no anchors.
func FuzzYAML(f *testing.F) {
	for _, file := range merges {
		f.Add([]byte(file))
		f.Add([]byte(inUTF16(binary.LittleEndian, file)))
	}
	for file := range slipsInYAML {
		f.Add([]byte(file))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		var walk func(n *yaml.Node, above int)
		walk = func(n *yaml.Node, above int) {
			if n.Kind == yaml.AliasNode || n.Anchor != "" || above > MaxDepth {
				t.Fatalf("%d levels down there is %+v", above, n)
			}
			for i, child := range n.Content {
				if n.Kind == yaml.MappingNode && i%2 == 0 && isMerge(child) {
					t.Fatalf("a merge is left in line %d", child.Line)
				}
				walk(child, above+1)
			}
		}
		if root, err := YAML(file); err == nil {
			walk(root, 0)
		}
	})
}

// FuzzJSON checks that an error names a line that exists.
func FuzzJSON(f *testing.F) {
	for text := range slipsInJSON {
		f.Add([]byte(text[:min(len(text), 100)]))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := JSON(text, new(sample)); Line(err) > len(SlipsOf(text)) {
			t.Fatalf("line %d: %v", Line(err), err)
		}
	})
}
