package callsite

import (
	"html"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/lockcheck/lockcheck/internal/wire/protocol"
)

// frame is a line in a stack trace.
type frame struct {
	path  string
	line  int
	owner string // application, plumbing, or the name of an installed package
}

// Owners of frames. plumbing is a runtime, a driver, an ORM or a web framework.
const application, plumbing = "(application)", "(plumbing)"

// trace has the frames of each exception in an output, the innermost frame first.
type trace [][]frame

// inNativeCode matches the files of languages whose drivers have no frames, because they are written in C.
var inNativeCode = regexp.MustCompile(`\.(?:py|rb|php)$`)

// mayBeOriginal reports whether an exception may be the driver's own. Any other was made where the error was handled.
func mayBeOriginal(frames []frame) bool {
	return frames[0].owner == plumbing || inNativeCode.MatchString(frames[0].path)
}

// first returns the frames of the first n exceptions.
func (t trace) first(n int) []frame { return slices.Concat(t[:min(n, len(t))]...) }

// format is how a runtime prints stack traces.
type format struct {
	frame          *regexp.Regexp // with the groups file and line, and perhaps gem or class
	between        *regexp.Regexp // matches what stands between two exceptions; it may be nil
	outermostFirst bool           // the order of frames
}

var formats = []format{
	{frame: regexp.MustCompile(`\bat (?:async )?(?:[^(\n]*\()?(?:file://)?(?P<file>[^():\n]+\.[cm]?[jt]sx?):(?P<line>\d+):\d+`), between: regexp.MustCompile(`(?m)^[ \t]*(?:[^a\s]|a[^t]|at\S)`)},
	{frame: regexp.MustCompile(`"file(?:Name)?": ?"(?:file://)?(?P<file>[^"\n]+\.[cm]?[jt]sx?)"[^{}]*"line(?:Number)?": ?(?P<line>\d+)`)}, // Node's frames as objects
	{frame: regexp.MustCompile(`File "(?P<file>[^"<\n]+\.py)", line (?P<line>\d+)`), between: regexp.MustCompile(`Traceback \(most`), outermostFirst: true},
	{frame: regexp.MustCompile(`(?:(?P<gem>[\w-]+) \([\w.]+\) )?(?P<file>[^\s:"'\[(]+\.rb):(?P<line>\d+):in `)},
	{frame: regexp.MustCompile(`(?:#\d+ | in | at )(?P<file>/[^\n:()]+?\.php)[(:](?P<line>\d+)`), between: regexp.MustCompile(`\nNext |PHP (?:Fatal error|Warning|Notice|Deprecated):`)},
	{frame: regexp.MustCompile(`\bat (?:[\w.@/-]*/)?(?P<class>[\w.$]+)\.[\w$<>-]+\((?P<file>\w+\.(?:java|kt|scala|groovy)):(?P<line>\d+)\)`), between: regexp.MustCompile(`Caused by: `)},
	{frame: regexp.MustCompile(`\n\t(?P<file>[^\s:][^\n:]*\.go):(?P<line>\d+)`)},
}

// unescape undoes the escapes of a log in JSON, and the line breaks of an error page.
var unescape = strings.NewReplacer(`\\`, `\`, `\n`, "\n", `\t`, "\t", `\"`, `"`, `\/`, "/", "<br>", "\n").Replace

// readTrace returns the frames in the output of a program, without their owners. Where a driver has no frames, an
// exception must quote the server. A program that swallows the error may fail later, in another place.
func readTrace(output string) (t trace) {
	output = html.UnescapeString(unescape(output))
	for _, f := range formats {
		exceptions := []string{output}
		if f.between != nil {
			exceptions = f.between.Split(output, -1)
		}
		var found trace
		related := false
		for _, text := range exceptions {
			if frames := f.read(text); frames != nil {
				found = append(found, frames)
				related = related || !inNativeCode.MatchString(frames[0].path) || protocol.Rejection.MatchString(text)
			}
		}
		if related {
			t = append(t, found...)
		}
	}
	return t
}

func (f format) read(text string) (frames []frame) {
	for _, m := range f.frame.FindAllStringSubmatch(text, -1) {
		groups := map[string]string{}
		for i, name := range f.frame.SubexpNames() {
			groups[name] = m[i]
		}
		file := groups["file"]
		if groups["gem"] != "" { // Rails shortens the path
			file = path.Join("gems", groups["gem"], file)
		} else if groups["class"] != "" {
			file = path.Join(path.Dir(strings.ReplaceAll(groups["class"], ".", "/")), file)
		}
		line, _ := strconv.Atoi(groups["line"]) // a number that is too large names no line
		frames = append(frames, frame{path: file, line: line})
	}
	if f.outermostFirst {
		slices.Reverse(frames)
	}
	return frames
}

var (
	// installed matches the path of a file in an installed package. Its group is the package, or the scope or vendor of that.
	installed = regexp.MustCompile(`^(?:.*/)?(?:(?:node_modules|site-packages|dist-packages|vendor_ruby|gems|usr/share/php)/@?|(?:vendor|pkg/mod)/(?:github\.com/)?)([^/]+)|^(?:github\.com/)?([^/]+)/.*@v\d`)
	runtimes  = regexp.MustCompile(`/lib/(?:python[\d.]*|ruby)/|/prisma/runtime/|(?:^|/src/)(?:runtime|net/http|database/sql|reflect)/.*\.go$|^(?:javax?|jakarta|jdk|sun|kotlinx?|scala)/`)
	onJVM     = regexp.MustCompile(`^(?:(?:com|org|io|net)/)?([^/]+).*\.(?:java|kt|scala|groovy)$`)
	// plumbers matches the packages whose lines never are the cause. It only chooses among the lines of a trace.
	plumbers = regexp.MustCompile(`(?i)^(?:pg|postgres(?:ql)?|mysql\w*|mariadb|(?:io)?redis|knex|kysely|sequelize|typeorm|mikro-orm|prisma|drizzle-orm|objection|bookshelf|bluebird|` +
		`express|router|koa|fastify|nestjs|graphql|apollo|rxjs|opentelemetry|psycopg\d?|asyncpg|pymysql|sqlalchemy|peewee|django|rest_framework|asgiref|flask|werkzeug|starlette|fastapi|` +
		`anyio|uvicorn|gunicorn|requests|urllib3|active_?[a-z]+|action_?[a-z]+|rack|railties|puma|sequel|doctrine|laravel|illuminate|symfony|` +
		`hibernate|springframework|apache|eclipse|zaxxer|jooq|jackc|lib|go-sql-driver|gorm\.io|xorm\.io|gin-gonic|labstack|go-chi)(?:$|[-.])`)
)

// classify gives the frames of a trace their owners, and puts the original exceptions first. A class of the JVM belongs
// to the application if the checkout has its file.
func (c *Checkout) classify(t trace) trace {
	for _, frames := range t {
		for i, f := range frames {
			owner := application
			if m := installed.FindStringSubmatch(f.path); m != nil {
				owner = m[1] + m[2]
			} else if runtimes.MatchString(f.path) {
				owner = plumbing
			} else if m := onJVM.FindStringSubmatch(f.path); m != nil && c.match(f.path, "") == "" {
				owner = m[1]
			}
			if plumbers.MatchString(owner) {
				owner = plumbing
			}
			frames[i].owner = owner
		}
	}
	return slices.Concat(t.originals(), slices.DeleteFunc(t, mayBeOriginal))
}

func (t trace) originals() trace {
	return slices.DeleteFunc(slices.Clone(t), func(frames []frame) bool { return !mayBeOriginal(frames) })
}
