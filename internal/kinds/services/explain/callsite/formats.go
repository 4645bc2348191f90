package callsite

import (
	"cmp"
	"html"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
)

// This file parses the stack traces that programs print.

// format describes how one runtime prints stack traces.
type format struct {
	frame          *regexp.Regexp // matches one frame; has the groups file and line, and optionally function, gem or class
	between        *regexp.Regexp // matches the separator between two exceptions; may be nil
	outermostFirst bool           // the runtime prints a caller before the function that it calls
}

// nodePlace matches the place in a frame of Node. A path may have parentheses, so only the end of a frame tells
// "at /app/(shop)/a.js:1:2" from "at f (/app/a.js:1:2)".
const nodePlace = `(?P<file>(?:[\w-]+://)?[^:"<\n]+\.[cm]?[jt]sx?)(?:\?[^:\s]*)?:(?P<line>\d+):\d+`

var formats = []format{
	{ // Node
		frame: regexp.MustCompile(`\bat (?:async )?(?:(?:[^(\n]*?(?P<function>[\w$]*)(?: \[as [^\]\n]*\])? ?\()` + nodePlace + `\)|` +
			nodePlace + `)`),
		between: regexp.MustCompile(`(?m)^[ \t]*(?:[^a\s]|a[^t]|at\S)`),
	},
	{ // Node, with frames logged as JSON objects
		frame: regexp.MustCompile(`"file(?:Name)?": ?"(?P<file>[^"\n]+\.[cm]?[jt]sx?)"` +
			`[^{}]*"line(?:Number)?": ?(?P<line>\d+)`),
	},
	{ // Python
		frame:          regexp.MustCompile(`File "(?P<file>[^"<\n]+\.py)", line (?P<line>\d+)(?:, in (?P<function>[\w<>]+))?`),
		between:        regexp.MustCompile(`Traceback \(most`),
		outermostFirst: true,
	},
	{ // Ruby
		frame: regexp.MustCompile(`(?:(?P<gem>[\w-]+) \([\w.]+\) )?(?P<file>(?:[^\s:"'\[(]|\([^\s:()]*\))+\.rb):(?P<line>\d+):in ` +
			`(?:.[^'\n]*?(?P<function>\w+)[?!=]?')?`),
	},
	{ // PHP
		frame:   regexp.MustCompile(`(?:#\d+ | in | at )(?P<file>/[^\n:]+?\.php)[(:](?P<line>\d+)`),
		between: regexp.MustCompile(`\nNext |PHP (?:Fatal error|Warning|Notice|Deprecated):`),
	},
	{ // JVM
		frame: regexp.MustCompile(`\bat (?:[\w.@/-]*/)?(?P<class>[\w.$]+)\.(?P<function>[\w$<>-]+)` +
			`\((?P<file>\w+\.(?:java|kt|scala|groovy)):(?P<line>\d+)\)`),
		between: regexp.MustCompile(`Caused by: `),
	},
	{ // Go
		frame: regexp.MustCompile(`\n\t(?P<file>[^\s:][^\n:]*\.go):(?P<line>\d+)`),
	},
}

// unescape decodes the escapes in a JSON log, and the <br> tags in an HTML error page.
var unescape = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\"`, `"`, `\/`, "/", "<br>", "\n").Replace

// readTrace parses the stack traces in a program's output. The frames have no owners yet.
func readTrace(output string) trace {
	output = html.UnescapeString(unescape(output))
	var t trace
	for _, f := range formats {
		t = append(t, f.readExceptions(output)...)
	}
	return t
}

// readExceptions returns the exceptions of this format in output, or nil if they are unrelated to the failed call.
// A program may swallow the call's error and fail later in another place. So in a language whose drivers have no frames,
// at least one exception must quote the server's error message.
func (f format) readExceptions(output string) trace {
	exceptions := []string{output}
	if f.between != nil {
		exceptions = f.between.Split(output, -1)
	}
	var found trace
	related := false
	for _, text := range exceptions {
		frames := f.readFrames(text)
		if frames == nil {
			continue
		}
		found = append(found, frames)
		related = related || !inNativeCode.MatchString(frames[0].path) || protocol.Rejection.MatchString(text)
	}
	if !related {
		return nil
	}
	return found
}

// readFrames returns the frames in the text of one exception, innermost first.
func (f format) readFrames(text string) (frames stack) {
	for _, m := range f.frame.FindAllStringSubmatch(text, -1) {
		groups := map[string]string{}
		for i, name := range f.frame.SubexpNames() {
			groups[name] += m[i] // only one of the groups with a name matches
		}
		file := pathOf(groups["file"])
		if groups["gem"] != "" { // Rails prints the path relative to the gem
			file = path.Join("gems", groups["gem"], file)
		} else if groups["class"] != "" {
			file = path.Join(path.Dir(strings.ReplaceAll(groups["class"], ".", "/")), file)
		}
		line, _ := strconv.Atoi(groups["line"]) // an overflow gives a line that no file has
		frames = append(frames, frame{path: file, line: line, function: groups["function"]})
	}
	if f.outermostFirst {
		slices.Reverse(frames)
	}
	return frames
}

// pathOf returns the path in a file URL. It returns any other text unchanged.
func pathOf(file string) string {
	escaped, isURL := strings.CutPrefix(file, "file://")
	if !isURL {
		return file
	}
	decoded, _ := url.PathUnescape(escaped) // "" if the URL was not escaped
	return cmp.Or(decoded, escaped)
}
