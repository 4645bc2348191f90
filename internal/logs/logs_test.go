package logs

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/judge/verdict"
	"github.com/lockcheck/lockcheck/internal/logs/notation"
	"github.com/lockcheck/lockcheck/internal/logs/stream"
	"github.com/lockcheck/lockcheck/reports"
)

// refused is the status of logs that cannot be read.
const refused reports.Status = "refused"

// writeFiles writes the files "a", "b" and so on, and returns their paths.
func writeFiles(t testing.TB, files ...string) (paths []string) {
	t.Helper()
	dir := t.TempDir()
	for i, text := range files {
		paths = append(paths, filepath.Join(dir, string(rune('a'+i))))
		if err := os.WriteFile(paths[i], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return paths
}

// judge returns the result for some logs, and all its reasons and remarks.
func judge(t testing.TB, o Options, files ...string) (*reports.Run, string) {
	t.Helper()
	paths := writeFiles(t, files...)
	short := func(text string) string { return strings.ReplaceAll(text, filepath.Dir(paths[0])+"/", "") }
	l, err := Open(paths, o)
	if _, placed := errors.AsType[*history.SyntaxError](err); placed || errors.Is(err, ErrOption) {
		return &reports.Run{Status: refused}, short(err.Error())
	} else if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var r reports.Run
	verdict.JudgeLog(&r, l.History, o.Checker, &l.Reading)
	return &r, short(strings.Join(slices.Concat(r.Reasons, r.Remarks), "\n"))
}

// with returns the options for flags such as "field key=lock".
func with(flags ...string) (o Options) {
	for _, flag := range flags {
		var err error
		var d time.Duration
		switch name, value, _ := strings.Cut(flag, " "); name {
		case "field":
			err = o.Fields.Map(value)
		case "value":
			err = o.Words.Map(value)
		case "ignore":
			o.Fields.Ignore(value)
		case "zone":
			o.Dates.Zone, err = notation.ParseZone(value)
		case "time-unit":
			o.TimeUnit = notation.Units[value]
		case "ttl-unit":
			o.TTLUnit = notation.Units[value]
		case "date-order":
			o.Dates.Order = value
		case "date":
			o.Date, err = time.Parse(time.DateOnly, value)
		case "phrases":
			err = o.AddPhrases(value)
		case "name-case":
			o.NameCase = value
		case "model":
			o.Checker.Model = value
		case "skew":
			o.Checker.Skew, err = time.ParseDuration(value)
		case "ttl":
			d, err = time.ParseDuration(value)
			o.Checker.TTL = int64(d)
		default:
			panic(flag)
		}
		if err != nil {
			panic(err)
		}
	}
	return o
}

var begin = time.Date(2026, 9, 21, 14, 13, 20, 0, time.UTC)

// line is an event of a test.
type line struct {
	at                   time.Duration
	process, typ, f, key string
}

func (l line) time() time.Time { return begin.Add(l.at) }

// calls returns the lines of a hold with its requests. Times are in milliseconds.
func calls(process string, granted, released time.Duration) []line {
	const ms = time.Millisecond
	return []line{
		{(granted - 7) * ms, process, "invoke", "acquire", "job"}, {granted * ms, process, "ok", "acquire", "job"},
		{released * ms, process, "invoke", "release", "job"}, {(released + 7) * ms, process, "ok", "release", "job"},
	}
}

func each(lines []line, format func(line) string) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(format(l) + "\n")
	}
	return b.String()
}

func jsonLines(lines []line, stamp func(time.Time) any) string {
	return each(lines, func(l line) string {
		return fmt.Sprintf(`{"time":%v,"process":%q,"type":%q,"f":%q,"key":%q}`, stamp(l.time()), l.process, l.typ, l.f, l.key)
	})
}

func table(lines []line, stamp func(time.Time) any) string {
	return "time,process,type,f,key\n" + each(lines, func(l line) string {
		return fmt.Sprintf("%v,%s,%s,%s,%s", stamp(l.time()), l.process, l.typ, l.f, l.key)
	})
}

func millis(t time.Time) any { return t.UnixMilli() }

func layout(layout string, offset int) func(time.Time) any {
	return func(t time.Time) any { return `"` + t.In(time.FixedZone("CEST", offset)).Format(layout) + `"` }
}

func zipped(text string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

func TestSpellingsGiveTheSameVerdict(t *testing.T) {
	asJSON := func(change func(string) string) func([]line) string {
		return func(l []line) string { return change(jsonLines(l, millis)) }
	}
	asTable := func(change func(string) string) func([]line) string {
		return func(l []line) string { return change(table(l, millis)) }
	}
	replace := func(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }
	array := func(s string) string { return "[" + strings.ReplaceAll(strings.TrimSpace(s), "\n", ",") + "]" }
	spellings := map[string]func([]line) string{
		"array":             asJSON(array),
		"indented array":    asJSON(func(s string) string { return replace(",", ",\n  ", "{", "{\n  ", ":", ": ")(array(s)) }),
		"JSON with a title": asJSON(func(s string) string { return "Export of Monday\n// locks\n" + s }),
		"tabs":              asTable(replace(",", "\t")),
		"semicolons":        asTable(replace(",", "; ", "\n", ";;\n;;;\n")),
		"table with a title": asTable(func(s string) string {
			return "sep=,\nLock events by host, with \"time\"\n,,,,\n" + s
		}),
		"another column": asTable(replace("key\n", "key,note\n", "job\n", "job,\"a, \"\"b\"\"\nc\"\n")),
		"EDN": func(l []line) string {
			slices.SortFunc(l, func(a, b line) int { return int(a.at - b.at) })
			return each(l, func(l line) string {
				return fmt.Sprintf(`{:time %d :process %q :type :%s :f :%s :key "job"}`, l.time().UnixNano(), l.process, l.typ, strings.ToUpper(l.f))
			})
		},
	}
	for name, change := range map[string]func(string) string{
		"plain": strings.Clone, "gzip": zipped, "capitals": replace("time", "Time", "type", "TYPE", "ok", "OK", "acquire", "Acquire", "release", "RELEASE"),
		"BOM": func(s string) string { return stream.ByteOrderMark + s }, "CRLF": replace("\n", "\r\n"), "CR": replace("\n", "\r"), "empty lines": replace("\n", "\n \n\n"),
		"no last line break": strings.TrimSpace, "accents": replace("job", "caf\u00e9"), "Windows-1252": replace("job", "caf\xe9"),
		"UTF-16": func(s string) string {
			s, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(s)
			return s
		},
	} {
		spellings["JSON, "+name], spellings["table, "+name] = asJSON(change), asTable(change)
	}
	for name, stamp := range map[string]func(time.Time) any{
		"RFC 3339": layout(time.RFC3339Nano, 0), "zone": layout(time.RFC3339Nano, 19800), "space": layout("2006-01-02 15:04:05.000Z07:00", -14400),
		"no colon": layout("2006-01-02T15:04:05.000-0700", 3600), "Python": layout("2006-01-02 15:04:05,000", 0), "Go": layout("2006-01-02 15:04:05.999 -0700 MST", 7200),
		"Kibana": layout("Jan 2, 2006 @ 15:04:05.000", 0), "basic ISO": layout("20060102T150405.000Z0700", 3600),
		"American": layout("1/2/06 3:04:05.000 PM", 0), "German": layout("02.01.2006 15:04:05,000", 0),
		"seconds":      func(t time.Time) any { return fmt.Sprintf("%d.%03d", t.Unix(), t.Nanosecond()/1e6) },
		"exponent":     func(t time.Time) any { return fmt.Sprintf("%.12E", float64(t.UnixMilli())) },
		"microseconds": func(t time.Time) any { return t.UnixMicro() },
		"nanoseconds":  func(t time.Time) any { return fmt.Sprintf(`"%d"`, t.UnixNano()) },
	} {
		spellings["JSON, "+name] = func(l []line) string { return jsonLines(l, stamp) }
		spellings["table, "+name] = func(l []line) string { return table(l, stamp) }
	}
	for name, spell := range spellings {
		for overlap, a := range map[time.Duration][]line{0: calls("A", 1100, 3100), 900 * time.Millisecond: calls("A", 1100, 4000)} {
			b := calls("B", 3100, 5000)
			newestFirst := slices.Concat(a, b)
			slices.Reverse(newestFirst)
			inputs := [][]string{{spell(a), spell(b)}, {spell(slices.Concat(b, a))}, {spell(newestFirst)}}
			if name == "EDN" && overlap == 0 {
				inputs = inputs[:1] // the lines of Jepsen have no ties
			}
			if !strings.Contains(name, "title") && !strings.Contains(name, "last") && name != "EDN" {
				inputs = append(inputs, []string{spell(b) + spell(a)})
			}
			for i, files := range inputs {
				r, text := judge(t, Options{}, files...)
				want := map[bool]reports.Status{true: reports.Pass, false: reports.Violation}[overlap == 0]
				if r.Status != want || r.Grants != 2 || r.Properties[checker.Mutex].Overlap.Round(time.Microsecond) != overlap {
					t.Errorf("%s, input %d, overlap %v: %s with %d grants: %s", name, i, overlap, r.Status, r.Grants, text)
				}
			}
		}
	}
}

// marks returns a table from lines such as "1.5 A acquired job", whose first word is in seconds.
func marks(more string, lines ...string) string {
	text := "time,process,f,key" + more + "\n"
	for _, l := range lines {
		at, rest, _ := strings.Cut(l, " ")
		d, _ := time.ParseDuration(at + "s")
		text += begin.Add(d).Format(time.RFC3339Nano) + "," + strings.ReplaceAll(rest, " ", ",") + "\n"
	}
	return text
}

func TestWhatIsAmbiguousIsAsked(t *testing.T) {
	const pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
	double := marks("", "1.1 A acquired job", "2.1 B acquired job", "3.1 B released job", "4.1 A released job")
	orderly := marks("", "1.1 A acquired job", "2.1 A released job", "3.1 B acquired job", "4.1 B released job")
	small := "time,process,f\n1000,A,acquired\n2000,B,acquired\n2500,A,released\n4000,B,released\n"
	a, b := calls("A", 1100, 5000), calls("B", 3100, 4000)
	run := `{"index":0,"time":1,"process":"harness","type":"info","f":"run"}` + "\n"
	indexed := func(process string) string {
		return `{"index":0,"time":5,"process":"` + process + `","type":"invoke","f":"acquire"}` + "\n" + `{"index":1,"time":900000,"process":"` + process + `","type":"ok","f":"acquire"}`
	}
	for _, c := range []struct {
		name    string
		files   []string
		status  reports.Status
		says    string
		flags   []string // those that settle it
		settled reports.Status
	}{
		{"a hidden outcome", []string{marks(",success", "1.1 A acquired job true", "2.1 B acquired job false", "4.1 A released job true")}, refused, "a:3: there is no \"type\", and lockcheck does not know the field \"success\"", []string{"field type=success"}, pass},
		{"a hidden mode", []string{marks(",mode", "1.1 A acquired job read", "2.1 B acquired job read", "3.1 B released job", "4.1 A released job")}, refused, "--field value=mode --model rwlock", []string{"field value=mode", "model rwlock"}, pass},
		{"a hidden token", []string{marks(",fence", "1.1 A acquired job 7", "2.1 B refused job")}, refused, "--field token=fence", []string{"ignore fence"}, pass},
		{"a key with an odd name", []string{strings.Replace(marks("", "1.1 A acquired x", "2.1 B acquired y"), "key", "order", 1)}, refused, "--field key=order", []string{"field key=order"}, pass},
		{"a key with another name in one file", []string{marks("", "1.1 A acquired job", "4.1 A released job"), strings.Replace(marks("", "2.1 B acquired job"), "key", "lock", 1)}, refused, "b:2:", []string{"field key=lock"}, violation},
		{"a nested key", []string{strings.ReplaceAll(jsonLines(slices.Concat(a, b), millis), `"key":"job"`, `"ctx":{"lock":"job"}`)}, refused, "--field key=ctx.lock", []string{"field key=ctx.lock"}, violation},
		{"a grant without a key", []string{strings.Replace(double, "B,acquired,job", "B,acquired,", 1)}, inconclusive, `a:3: this grant has no "key"`, nil, ""},
		{"a token that is text", []string{marks(",token", "1.1 A acquired job f00-b4", "2.1 B refused job")}, refused, "--ignore token", []string{"ignore token"}, pass},
		{"an unknown release", []string{strings.Replace(orderly, "A,released", "A,freed", 1)}, inconclusive, `a:3: the operation "freed" is unknown`, []string{"value released=FREE*"}, pass},
		{"an unknown grant", []string{strings.Replace(double, "B,acquired", "B,took", 1)}, inconclusive, "--value WORD=took", []string{"value acquired=took"}, violation},
		{"a negated word", []string{strings.Replace(double, "B,acquired", "B,lock not acquired", 1)}, inconclusive, "is unknown", nil, ""},
		{"an unknown type", []string{strings.ReplaceAll(table(slices.Concat(a, b), millis), ",ok,", ",200,")}, inconclusive, "--value WORD=200", []string{"value ok=200"}, violation},
		{"an unknown operation of Jepsen", []string{"{:process 0 :type :invoke :f :acquire}\n{:process 0 :type :ok :f :acquire}\n{:process 0 :type :invoke :f :drop}\n{:process 0 :type :ok :f :drop}\n{:process 1 :type :invoke :f :acquire}\n{:process 1 :type :ok :f :acquire}\n"}, inconclusive, `a:3: the operation "drop"`, []string{"value release=drop"}, pass},
		{"no type", []string{strings.NewReplacer("acquired", "acquire", "released", "release").Replace(double)}, refused, "--value acquired=acquire", []string{"value acquired=acquire", "value released=release"}, violation},
		{"a stack trace", []string{jsonLines(a, millis) + "  at main.go:12\n" + jsonLines(b, millis)}, violation, "left out lines such as a:5", []string{"value ignore=*"}, violation},
		{"a broken line", []string{`{"time":1,"proc` + "\n" + jsonLines(a, millis)}, refused, "a:1:", nil, ""},
		{"a row above the header", []string{"1790000001000,C,ok,acquire,job\n" + table(a, millis)}, refused, "a:1: this row is above the header", nil, ""},
		{"an open quote", []string{strings.Replace(double, "B,acquired", `B,"acquired`, 1)}, refused, "a:3: not CSV", nil, ""},
		{"keys in two cases", []string{strings.NewReplacer("B,acquired,job", "B,acquired,JOB", "B,released,job", "B,released,JOB").Replace(double)}, refused, "--name-case", []string{"name-case same"}, violation},
		{"one name on two hosts", []string{marks("", "1.1 1 acquired job", "4.1 1 released job"), marks("", "2.1 1 acquired job", "3.1 1 released job")}, inconclusive, "process=@file+process", []string{"field process=@file+process"}, violation},
		{"two threads of a host", []string{marks(",thread", "1.1 A acquired job 1", "2.1 A acquired job 2", "3.1 A released job 2", "4.1 A released job 1")}, inconclusive, "a:3: \"A\" gets a lock that it already holds", []string{"field process=process+thread"}, violation},
		{"a reentrant lock", []string{marks("", "1.1 A acquired job", "2.1 A acquired job", "3.1 A released job", "4.1 A released job", "5.1 B acquired job")}, inconclusive, "--model reentrant-mutex", []string{"model reentrant-mutex"}, pass},
		{"a crash", []string{marks("", "1.1 A acquired job", "40.1 B acquired job", "41.1 B released job")}, inconclusive, "a:2: \"A\" never logs that it releases", []string{"ttl 30s"}, pass},
		{"a crash and a restart", []string{marks("", "1.1 A acquired job", "40.1 B acquired job", "41.1 B released job", "42.1 A acquired job", "43.1 A released job")}, inconclusive, "never logs", []string{"ttl 30s"}, pass},
		{"a pause beyond the lease", []string{double}, violation, "only mutex is judged", []string{"ttl 500ms"}, violation},
		{"a log that begins in a hold", []string{marks("", "0.5 A acquired other", "4.1 A released job"), marks("", "2.1 B acquired job", "3.1 B released job")}, inconclusive, "a:3: \"A\" releases a lock that no line grants it", nil, ""},
		{"a log that begins in a request", []string{table(a[1:], millis), table(b, millis)}, violation, "", nil, ""},
		{"a lost request", []string{table(slices.Concat(calls("A", 1100, 2000), calls("A", 3100, 4000)[1:]), millis)}, inconclusive, "a:6: \"A\" gets a response without a request", nil, ""},
		{"a file that ends in the release", []string{jsonLines(calls("A", 1100, 2000)[:2], millis) + `{"time":17900`, jsonLines(b, millis)}, inconclusive, "a:3: the file is cut off", nil, ""},
		{"two locks at once", []string{"time,process,type,f,key\n1,A,invoke,acquire,x\n2,A,invoke,acquire,y\n3,A,ok,acquire,x\n4,A,ok,acquire,y\n"}, inconclusive, "process=process+FIELD", []string{"field process=process+key"}, pass},
		{"one file without zones", []string{marks("", "1.1 A acquired job", "4.1 A released job"), "time,process,f,key\n2026-09-21 16:13:22.1,B,acquired,job\n"}, refused, "b:2: this time has no zone", []string{"zone +02:00"}, violation},
		{"hosts that may be in two zones", []string{"time,f\n2026-09-21 14:13:21,acquired\n2026-09-21 14:13:29,released\n", "time,f\n2026-09-21 16:13:22,acquired\n"}, inconclusive, "b begins 2h0m0s after the end of a", []string{"zone UTC"}, pass},
		{"the name of a zone", []string{"time,process,f\n2026-09-21 16:13:22 CST,B,acquired\n"}, refused, "write its offset", nil, ""},
		{"day or month", []string{"time,process,f\n01/02/2026 16:13:22,B,acquired\n01/02/2026 16:13:29,A,refused\n"}, refused, "--date-order", []string{"date-order dmy"}, pass},
		{"fractions of an unknown unit", []string{strings.ReplaceAll(small, "00,", ".5,")}, refused, "--time-unit", []string{"time-unit s"}, violation},
		{"a time of zero", []string{strings.Replace(table(slices.Concat(a, b), millis), "1790000005000", "0", 1)}, refused, "a:4: this time is no date", nil, ""},
		{"a missing time", []string{strings.Replace(table(a, millis), "1790000005000", "", 1)}, refused, `a:4: there is no "time"`, nil, ""},
		{"times that a spreadsheet rounded", []string{table(slices.Concat(a, b), func(time.Time) any { return "1.79E+18" })}, inconclusive, "too coarse", nil, ""},
		{"a lease without a unit", []string{marks(",ttl", "1.1 A acquired job 30", "40.1 B acquired job 30")}, refused, "--ttl-unit", []string{"ttl-unit s"}, pass},
		{"a lease with its unit in the name", []string{marks(",lease_ms", "1.1 A acquired job 30000", "40.1 B acquired job 30000")}, refused, "--field ttl=lease_ms", []string{"field ttl=lease_ms"}, pass},
		{"small times and a skew", []string{small}, violation, "count as nanoseconds", []string{"skew 1s"}, refused},
		{"small times with a unit", []string{small}, violation, "", []string{"skew 1s", "time-unit ms"}, inconclusive},
		{"two runs", []string{run + indexed("A"), run + indexed("B")}, refused, "b:1: a second run", nil, ""},
		{"two histories", []string{indexed("A"), indexed("B")}, refused, "different runs", []string{"time-unit ns"}, violation},
		{"files without times", []string{"process,f\nA,acquired\n", "process,f\nB,acquired\n"}, refused, `a:2: there is no "time"`, nil, ""},
		{"a workbook", []string{"PK\x03\x04"}, refused, "save it as CSV", nil, ""},
	} {
		r, text := judge(t, Options{}, c.files...)
		if r.Status != c.status || !strings.Contains(text, c.says) {
			t.Errorf("%s: %s: %s\nwant %s: %s", c.name, r.Status, text, c.status, c.says)
		}
		if r, text := judge(t, with(c.flags...), c.files...); c.flags != nil && r.Status != c.settled {
			t.Errorf("%s, with %q: %s: %s\nwant %s", c.name, c.flags, r.Status, text, c.settled)
		}
	}
}

func TestAnHourThatOccursTwiceIsRefused(t *testing.T) {
	if _, err := time.LoadLocation("Europe/Berlin"); err != nil {
		t.Skip("needs the database of time zones")
	}
	for at, want := range map[string]reports.Status{"01:59:00": reports.Pass, "02:30:00": refused, "03:00:00": reports.Pass} {
		if r, text := judge(t, with("zone Europe/Berlin"), "time,process,f\n2026-10-25 "+at+",A,acquired\n2026-10-25 04:00:00,B,refused\n"); r.Status != want {
			t.Errorf("%s: %s: %s", at, r.Status, text)
		}
	}
}

// The history of a run has its meaning in any spelling, even if its times look like seconds since 1970.
func TestStoredHistoriesKeepTheirMeaning(t *testing.T) {
	stored, err := filepath.Glob("../../compat/testdata/*/runs/*/history.jsonl")
	if err != nil || len(stored) == 0 {
		t.Fatalf("no stored histories: %v", err)
	}
	texts := []string{each(slices.Concat(calls("A", 1500, 1510)[:2], calls("B", 1520, 1521)), func() func(line) string {
		index := -1
		return func(l line) string {
			index++
			return history.Event{Index: int64(index), Time: int64(l.at), Process: l.process, Type: history.Type(l.typ), F: l.f, Key: l.key}.String()
		}
	}())}
	for _, path := range stored {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, string(text))
	}
	for n, text := range texts {
		h, err := history.Decode(strings.NewReader(text), history.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		var want reports.Run
		verdict.Judge(&want, h, checker.Options{})
		lines := slices.Collect(strings.Lines(text))
		slices.Reverse(lines)
		var halves [2]string
		for i, l := range lines {
			halves[i%2] += l
		}
		for i, files := range [][]string{{text}, {zipped(text)}, {strings.Join(lines, "")}, halves[:], {"[" + strings.Join(lines, ",") + "]"}} {
			got, said := judge(t, Options{}, files...)
			if got.Status != want.Status {
				t.Fatalf("history %d, spelling %d: %s, want %s: %s", n, i, got.Status, want.Status, said)
			}
			for name, p := range want.Properties {
				if q := got.Properties[name]; q.Verdict != p.Verdict || q.Why != p.Why {
					t.Errorf("history %d, spelling %d: %s is %s: %s\nwant %s: %s", n, i, name, q.Verdict, q.Why, p.Verdict, p.Why)
				}
			}
		}
	}
}

func TestLimitsAreRefused(t *testing.T) {
	var fields strings.Builder
	for i := range MaxFields + 1 {
		fmt.Fprintf(&fields, `"x%d":1,`, i)
	}
	long := strings.Repeat("x", history.MaxLine+stream.Peek)
	for says, text := range map[string]string{
		"a:1: line is longer":             `{"f":"` + long + `"}`,
		"a:2: line is longer":             `{"process":"A","f":"acquired"}` + "\n" + long,
		"a:3: line is longer":             "process,f\nA,acquired\n" + long,
		"a:4: line is longer":             "10:00:00 started\n\n\n" + long,
		"a:1: values are nested deeper":   `{"value":` + strings.Repeat("[", 1e6),
		"a:1: the logs have more than 10": "{" + fields.String() + `"f":"acquired"}`,
	} {
		if r, got := judge(t, Options{}, zipped(text)); r.Status != refused || !strings.HasPrefix(got, says) {
			t.Errorf("%s: %.200s, want %s", r.Status, got, says)
		}
	}
	paths := writeFiles(t, "")
	if err := os.Truncate(paths[0], stream.MaxSize+1); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(paths, Options{}); err == nil || !strings.Contains(err.Error(), "larger than 8 GiB") {
		t.Errorf("a large file gave %v", err)
	}
}

func TestMessagesMaskSecrets(t *testing.T) {
	_, text := judge(t, Options{}, marks("", "1 A acquired job", "2 A redis://u:hunter2@db job"))
	if !strings.Contains(text, "is unknown") || strings.Contains(text, "hunter2") {
		t.Errorf("the message is %s", text)
	}
}

func TestNothingThatMattersIsLeftOut(t *testing.T) {
	const pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
	a := jsonLines(calls("A", 1100, 5000), millis)
	b := jsonLines(calls("B", 3100, 4000), millis)
	messages := "time,process,f\n1790000001100,A,got lock orders\n1790000002100,B,got lock billing\n"
	for _, c := range []struct {
		name   string
		flags  []string
		files  []string
		status reports.Status
		says   string
	}{
		{"other lines", []string{"value ignore=*"}, []string{a + `{"f":"blocked on disk"}` + "\n" + `{"x":1}`, jsonLines(calls("B", 6100, 7000), millis)}, pass, "left out lines such as a:5 (2 such"},
		{"another word for a grant", []string{"value ignore=*"}, []string{a, strings.ReplaceAll(b, `"acquire"`, `"got lock"`)}, inconclusive, "keeps lines about locks"},
		{"another name for f", []string{"value ignore=*"}, []string{a, strings.ReplaceAll(b, `"f"`, `"event"`)}, inconclusive, "--field f=event"},
		{"a prefix", []string{"value ignore=*"}, []string{a + strings.ReplaceAll(b, "{", "stdout F {")}, violation, "a:5, a:6"},
		{"names in messages", []string{"value acquired=got lock*"}, []string{messages}, inconclusive, "may name different locks"},
		{"marked names in messages", []string{"value acquired=got lock {key}"}, []string{messages}, pass, ""},
		{"names in quotes", []string{"value acquired=got {key}*", "value released=freed {key}"}, []string{"time,process,f\n1790000001100,A,got 'job'; ttl 30s\n1790000002100,B,got job\n1790000003100,A,freed job\n"}, violation, ""},
		{"a key as a float", nil, []string{strings.ReplaceAll(a, `"job"`, "42"), strings.ReplaceAll(b, `"job"`, "42.0")}, violation, ""},
		{"a column of row numbers", nil, []string{",time,process,f\n0,1790000001100,A,acquired\n1,1790000002100,A,released\n2,1790000003100,B,acquired\n"}, pass, ""},
		{"a list of events", nil, []string{`{"events": [ {"f":"acquired"}]}`}, refused, "jq -c '.events[]'"},
		{"a level as the type", nil, []string{marks(",type", "1.1 A acquired job INFO")}, refused, "--ignore type"},
		{"a release under another name", []string{"ttl 1s"}, []string{marks("", "0.1 A acquired job"), marks("", "5.1 a2 released job"), marks("", "2.1 B acquired job", "3.1 B released job")}, inconclusive, "no line grants it"},
		{"a crash and a model", []string{"ttl 1s", "model mutex"}, []string{marks("", "0.1 A acquired job", "2.1 B acquired job")}, pass, "counts as crashed"},
		{"whole seconds and a skew", []string{"skew 1ms"}, []string{marks("", "1 A acquired job", "4 B acquired job", "5 A released job", "9 B released job")}, inconclusive, "proves nothing"},
		{"whole seconds written as milliseconds", []string{"skew 50ms"}, []string{"time,process,f\n" + each([]line{
			{1, "A", "", "acquired", ""}, {2, "A", "", "released", ""}, {3, "B", "", "acquired", ""}, {4, "B", "", "released", ""}, {5, "A", "", "acquired", ""},
			{6, "B", "", "acquired", ""}, {7, "A", "", "released", ""}, {8, "B", "", "released", ""}, {9, "A", "", "acquired", ""}, {10, "A", "", "released", ""},
		}, func(l line) string { return fmt.Sprintf("%d000,%s,%s", begin.Unix()+int64(l.at), l.process, l.f) })}, inconclusive, "proves nothing"},
		{"whole seconds on one host", nil, []string{marks("", "1.001 A acquired job", "4 B acquired job", "4.8 A released job", "9 B released job")}, inconclusive, "proves nothing"},
		{"a renewal in the millisecond of the release", []string{"ttl 30s"}, []string{table(slices.Concat(calls("A", 1100, 2000)[:3], []line{
			{2 * time.Second, "A", "ok", "release", "job"}, {2 * time.Second, "A", "invoke", "renew", "job"}, {2 * time.Second, "A", "ok", "renew", "job"},
		}, calls("B", 3100, 4000)), millis)}, pass, ""},
	} {
		if r, text := judge(t, with(c.flags...), c.files...); r.Status != c.status || !strings.Contains(text, c.says) {
			t.Errorf("%s: %s: %s\nwant %s: %s", c.name, r.Status, text, c.status, c.says)
		}
	}
}

func TestTheLogOfOneHostAsksForTheOthers(t *testing.T) {
	const (
		pass, violation, inconclusive = reports.Pass, reports.Violation, reports.Inconclusive
		addFiles                      = "the log of one client cannot show an overlap: add the files of the other clients"
		addLogs                       = `only "A" logs anything about the lock: add the logs of the other clients`
	)
	hold, later := calls("A", 1100, 2000), calls("A", 3100, 4000)
	sinceBegin := func(at time.Time) any { return int64(at.Sub(begin)) }
	checkCases(t, nil, []logCase{
		{"a table without names", nil, []string{strings.NewReplacer("process,", "", "A,", "").Replace(table(hold, millis))}, refused, addFiles},
		{"JSON without names", nil, []string{strings.ReplaceAll(jsonLines(hold, millis), `"process":"A",`, "")}, refused, addFiles},
		{"logfmt without names", nil, []string{"time=2026-09-21T14:13:21Z f=acquired key=job\n"}, refused, addFiles},
		{"names in an unknown field", nil, []string{strings.Replace(table(hold, millis), "process", "pod", 1)}, refused, "--field process=pod"},
		{"a table", nil, []string{marks("", "1.1 A acquired job", "2.1 A released job")}, inconclusive, addLogs},
		{"JSON with requests", nil, []string{jsonLines(hold, millis)}, inconclusive, addLogs},
		{"logfmt", nil, []string{"time=2026-09-21T14:13:21Z process=A f=acquired key=job\n"}, inconclusive, addLogs},
		{"text", shopRules, []string{"A | 10:00:01 got lock job\nA | 10:00:02 freed lock job\n"}, inconclusive, addLogs},
		{"several files", nil, []string{table(hold, millis), zipped(jsonLines(later, millis))}, inconclusive, addLogs},
		{"a violation of its own", nil, []string{"time,process,type,f,token\n" + each(slices.Concat(hold, later), func(l line) string {
			return fmt.Sprintf("%v,A,%s,%s,7", millis(l.time()), l.typ, l.f)
		})}, violation, ""},
		{"a history without dates", nil, []string{table(hold, sinceBegin)}, pass, ""},
		{"a history of Jepsen", []string{"value ignore=*"}, []string{each(hold, func(l line) string {
			return fmt.Sprintf("{:type :%s, :f :%s, :process 0, :time %d}", l.typ, l.f, l.time().UnixNano())
		})}, pass, ""},
		{"a register", nil, []string{"time,process,type,f,value\n1790000001100,A,invoke,write,1\n1790000001200,A,ok,write,1\n1790000001300,A,invoke,read,\n1790000001400,A,ok,read,1\n"}, pass, ""},
	})
}

func TestRotatedLogsAreOneClient(t *testing.T) {
	for name, want := range map[string]string{"web.log.1": "web.log", "web.log-20260921.gz": "web.log", "web.csv.gz": "web.csv", "web.1": "web.1", "web-2.log": "web-2.log"} {
		if got := rotated.ReplaceAllString(name, "$1"); got != want {
			t.Errorf("the client of %s is %s, want %s", name, got, want)
		}
	}
}

func TestACompressedHistoryIsReadFromTheMiddle(t *testing.T) {
	var text strings.Builder
	for i := range int64(20_000) {
		text.WriteString(history.Event{Index: i, Time: i, Process: "A", Type: []history.Type{history.Invoke, history.OK}[i%2], F: history.Read}.String() + "\n")
	}
	l, err := Open(writeFiles(t, zipped(text.String())), Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s, err := l.History.NewScannerNear(l.Text(), l.Read, 19_000)
	if err != nil || !s.Scan() || s.Index() == 0 || s.Index() > 19_000 || s.Event().Time != s.Index() {
		t.Errorf("the scanner begins at event %d: %v", s.Index(), err)
	}
}

func TestJepsensFilesAreNoTables(t *testing.T) {
	logged := func(logger string) string {
		text := "2026-09-21 14:13:20,000{GMT}\tINFO\t[main] jepsen.core: Running test {:name \"locks\", :client c, :time 3, :node n1}\n{}\n"
		for _, op := range []string{"0\t:invoke", "0\t:ok", "1\t:invoke", "1\t:ok"} {
			text += "2026-09-21 14:13:21,000{GMT}\tINFO\t[jepsen worker 0] " + logger + ": " + op + "\t:acquire\tnil\n"
		}
		return text
	}
	edn := "; a comment\n" + each(slices.Concat(calls("A", 1100, 5000)[:2], calls("B", 3100, 4000)), func(l line) string {
		return fmt.Sprintf("{:type :%s, :f :%s, :process %s, :time %d, :key 1}", l.typ, l.f, l.process, l.at)
	})
	for _, text := range []string{logged("jepsen.print"), logged("jepsen.util"), edn} {
		for _, text := range []string{text, stream.ByteOrderMark + strings.ReplaceAll(text, "\n", "\r\n"), zipped(text), strings.ReplaceAll(text, ":acquire", ":Acquire")} {
			if r, said := judge(t, Options{}, text); r.Status != reports.Violation {
				t.Errorf("%s: %s\n%q", r.Status, said, text)
			}
		}
	}
}
