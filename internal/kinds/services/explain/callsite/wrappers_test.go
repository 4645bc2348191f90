package callsite

import (
	"compress/gzip"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
)

// played is a Request whose outputs are known. failed collects the calls that it was asked to fail.
type played struct {
	calls   servicelog.Calls
	outputs map[*servicelog.Call]string
	others  []*played
	failed  map[*servicelog.Call]bool
}

func (p *played) Calls() servicelog.Calls { return p.calls }

func (p *played) Fail(call *servicelog.Call) string {
	if p.failed != nil {
		p.failed[call] = true
	}
	return p.outputs[call]
}

func (p *played) FailStrangers(call *servicelog.Call) (outputs []string) {
	for _, other := range p.others {
		if stranger := Stranger(call, p.calls, other.calls); stranger != nil {
			outputs = append(outputs, other.Fail(stranger))
		}
	}
	return outputs
}

// add appends a statement on a table to the request's one transaction.
func (p *played) add(verb, table, output string) {
	roles := map[string]servicelog.Role{
		"SELECT": servicelog.Reads, "INSERT": servicelog.Writes, "UPDATE": servicelog.Writes, "COMMIT": servicelog.Commits,
	}
	call := statement(verb+" "+table, table)
	if verb == "COMMIT" {
		call = statement(verb)
	}
	call.Command = verb
	call.Role = roles[verb]
	call.Form = crc32.ChecksumIEEE([]byte(call.Text))
	p.calls = append(p.calls, call)
	p.outputs[call] = output
}

// locate returns the places of the statements with some verbs, with "none" for a statement without a line.
func (p *played) locate(c *Checkout, verbs string) string {
	var suspects []Suspect
	for verb := range strings.FieldsSeq(verbs) {
		call := p.calls.Where(func(c *servicelog.Call) bool { return c.Command == verb }).First()
		suspects = append(suspects, Suspect{Call: call, Request: p})
	}
	origins := c.Locate(suspects...)
	var places []string
	for _, s := range suspects {
		place := "none"
		if i := slices.IndexFunc(origins, func(o servicelog.Origin) bool { return o.Place == s.Place() }); i >= 0 {
			place = placesOf(origins[i : i+1])
		}
		places = append(places, place)
	}
	return strings.Join(places, " ")
}

func filesOf(archive *txtar.Archive) map[string]string {
	files := map[string]string{}
	for _, f := range archive.Files {
		files[f.Name] = string(f.Data)
	}
	return files
}

// captured returns the source of a program in testdata, and its outputs by "ROUTE-VERB".
func captured(t *testing.T, name string) (*Checkout, map[string]string) {
	source, err := txtar.ParseFile("testdata/" + name + ".txtar")
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Open("testdata/" + name + ".traces.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	outputs, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	return checkoutWith(t, filesOf(source)), filesOf(txtar.Parse(outputs))
}

func TestRealTracesGiveTheLineOfTheHandlerOrNone(t *testing.T) {
	for _, c := range []struct {
		program, route, otherRoute, verbs, want string
		runs                                    int
	}{
		// Hibernate writes in Spring's proxy, after the method has returned.
		{"spring", "buy", "", "SELECT UPDATE", "src/shop/Shop.java:61 none", 3},
		{"spring", "buy", "exchange", "SELECT INSERT", "src/shop/Shop.java:61 none", 4},
		// The filter is the only frame of the application in the trace of the write.
		{"spring", "return", "exchange", "SELECT UPDATE", "src/shop/Api.java:47 none", 3},
		{"spring", "return", "", "SELECT UPDATE", "src/shop/Api.java:47 none", 3},
		{"spring", "return", "exchange", "UPDATE", "none", 3},
		{"spring", "return", "", "SELECT COMMIT", "src/shop/Api.java:47 none", 2},
		{"spring", "return", "", "COMMIT", "none", 2},
		// The controller calls a transactional service.
		{"spring", "take", "exchange", "SELECT UPDATE", "src/shop/Api.java:29 src/shop/Api.java:41", 4},
		{"spring", "take", "", "SELECT UPDATE", "src/shop/Api.java:29 src/shop/Api.java:41", 2},

		{"sqlalchemy", "plain-bans", "helpers-tags", "SELECT INSERT", "app.py:77 app.py:79", 2},
		{"sqlalchemy", "plain-bans", "", "COMMIT", "app.py:79", 2},
		{"sqlalchemy", "decorator-bans", "decorator-tags", "SELECT INSERT", "app.py:44 none", 3},
		{"sqlalchemy", "decorator-bans", "", "SELECT INSERT", "app.py:44 none", 2},
		{"sqlalchemy", "dependency-bans", "dependency-tags", "SELECT INSERT", "app.py:55 none", 4},
		{"sqlalchemy", "dependency-bans", "", "SELECT INSERT", "app.py:55 none", 3},
		{"sqlalchemy", "helpers-bans", "helpers-tags", "SELECT INSERT", "app.py:65 app.py:67", 4},
		{"sqlalchemy", "helpers-bans", "", "SELECT INSERT", "app.py:65 app.py:67", 2},
		{"sqlalchemy", "helpers-bans", "helpers-tags", "INSERT", "app.py:67", 4},

		{"hashlock", "withdraw", "", "SELECT UPDATE", "hashlock.py:30 hashlock.py:35", 2},
		{"hashlock", "withdraw", "", "UPDATE", "hashlock.py:35", 2},

		{"group", "debit", "", "SELECT UPDATE", "(shop)/actions.js:2 (shop)/actions.js:4", 2},
		// The traces have the lines 9 and 11 of the bundled module, but the statements are in the lines 4 and 6.
		{"webpack", "debit", "", "SELECT UPDATE", "none none", 2},
		{"webpack", "debit", "", "UPDATE", "none", 2},
	} {
		checkout, outputs := captured(t, c.program)
		failed := map[*servicelog.Call]bool{}
		play := func(route, table string) *played {
			p := &played{outputs: map[*servicelog.Call]string{}, failed: failed}
			for _, verb := range []string{"SELECT", "INSERT", "UPDATE", "COMMIT"} {
				if output, ok := outputs[route+"-"+verb]; ok {
					p.add(verb, table, output)
				}
			}
			return p
		}
		request := play(c.route, "own")
		request.others = []*played{play(c.otherRoute, "other")}
		if got := request.locate(checkout, c.verbs); got != c.want || len(failed) != c.runs {
			t.Errorf("%+v: got %q after %d runs", c, got, len(failed))
		}
	}
}

// traceback returns a trace of Python. Each of the frames is FUNCTION:LINE, and the outermost comes first.
func traceback(frames string) string {
	text := "Traceback (most recent call last):\n"
	for f := range strings.FieldsSeq(frames) {
		function, line, _ := strings.Cut(f, ":")
		text += fmt.Sprintf("  File \"app.py\", line %s, in %s\n", line, function)
	}
	return text + "SyntaxError: syntax error"
}

func TestOtherRoutesTellAWrapperFromASharedFunction(t *testing.T) {
	for name, c := range map[string]struct{ read, write, otherRead, otherWrite, want string }{
		"a function of two routes has both statements": {
			"users:1 add:10 q:99", "users:1 add:11 q:99", "teams:2 add:10 q:99", "teams:2 add:11 q:99", "app.py:10 app.py:11",
		},
		"one handler serves all routes": {
			"crud:10 find:4 q:99", "crud:11 save:7 q:99", "crud:10 find:4 q:99", "crud:11 save:7 q:99", "app.py:10 app.py:11",
		},
		"a service calls its repositories": {
			"ban:10 find:4 q:99", "ban:11 save:7 q:99", "tag:20 list:30 q:99", "tag:21 save:7 q:99", "app.py:10 app.py:11",
		},
		"a wrapper commits through a helper": {
			"wrap:10 ban:4 q:99", "wrap:11 flush:7 q:99", "wrap:10 tag:20 q:99", "wrap:11 flush:7 q:99", "app.py:4 none",
		},
		"a chain of ifs chooses the handler, and then commits": {
			"post:10 ban:4 q:99", "post:15 q:99", "post:12 tag:20 q:99", "post:15 q:99", "app.py:4 none",
		},
		"middleware reads before the handler writes": {
			"wrap:9 quota:2 q:99", "wrap:10 ban:4 q:99", "wrap:10 tag:20 q:99", "wrap:10 tag:21 q:99", "app.py:2 app.py:4",
		},
		"one line sends both through a helper": {
			"ban:4 q:99", "ban:4 q:99", "tag:20 q:99", "tag:21 q:99", "app.py:4 app.py:4",
		},
		"each trace ends in the helper": {"q:99", "q:99", "q:99", "q:99", "none none"},
	} {
		play := func(table, read, write string) *played {
			p := &played{outputs: map[*servicelog.Call]string{}}
			p.add("SELECT", table, traceback(read))
			p.add("INSERT", table, traceback(write))
			return p
		}
		request := play("bans", c.read, c.write)
		request.others = []*played{play("tags", c.otherRead, c.otherWrite)}
		if got := request.locate(checkoutWith(t, nil), "SELECT INSERT"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAFunctionThatCallsItsHandlerThroughAVariableIsAWrapper(t *testing.T) {
	const handler = "def ban(q, pending):\n  q(read)\n  pending.append('INSERT bans')\ndef outer(q):\n"
	for call, want := range map[string]string{
		"  handler(q, pending)\n": "app.py:2 app.py:3",
		"  ban(q, pending)\n":     "app.py:5 app.py:6",
	} {
		request := &played{outputs: map[*servicelog.Call]string{}}
		request.add("SELECT", "bans", traceback("outer:5 ban:2 q:99"))
		request.add("INSERT", "bans", traceback("outer:6 q:99"))
		checkout := checkoutWith(t, map[string]string{"app.py": handler + call + manyLines})
		if got := request.locate(checkout, "SELECT INSERT"); got != want {
			t.Errorf("%q: got %q, want %q", call, got, want)
		}
	}
}
