package traffic

import (
	"cmp"
	"hash/crc32"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
)

var (
	// cutOff matches the last part of a key whose end is unknown, because a script computes it or a label was shortened.
	cutOff = regexp.MustCompile(`[^:/]*…$`)
	// cutToken matches a long token that has lost its end, and captures its first six characters.
	cutToken = regexp.MustCompile(`([^\s:/]{6})[^\s:/]{10,}…`)
	// firstTable captures the first table in an SQL statement, without its schema.
	firstTable = regexp.MustCompile(
		`(?i)(?:\b(?:FROM|JOIN|INTO|TABLE)|(?:^|[(;)] ?)UPDATE) (?:IF (?:NOT )?EXISTS )?(?:ONLY )?(?:\w+\.)?(\w+)`)
)

// describe fills in the facts, the role and the names of c from its request m. c.Protocol must be set.
func describe(c *servicelog.Call, m protocol.Message, hide func(string) string) {
	f := m.Facts
	c.Shape = m.Shape
	c.Objects = objectsOf(c, f.Objects.List())
	c.Facts = servicelog.Facts{
		Does:    f.Does,
		Written: objectsOf(c, f.Written.List()),
		Below:   f.Below.List(),
		Tested:  f.Tested.List(),
		Matched: f.Matched.List(),
		Moved:   f.Moved.List(),
		Sought:  f.Sought.List(),
		Joined:  f.Joined.List(),
		Origin:  f.Origin,
		Counter: objectOf(c, f.Counter),
		Expiry:  f.Lease,
		Form:    f.ShortForm(),
	}
	keys := string(f.Objects)
	switch c.Protocol {
	case "gRPC": // an etcd lock has a key for each contender, so only the pattern identifies the lock
		m.Text = label.NameOf([]byte(phrase(m.Name, c.Objects)))
		keys = strings.Join(c.Objects, " ")
	case "HTTP":
		keys = m.Name
	}
	c.Keys = crc32.ChecksumIEEE([]byte(hide(keys)))
	c.Interpret()
	setNames(c, m)
	c.Command = hide(c.Command)
}

// describeReply adds the facts of the reply m to c, and updates the role of c.
func describeReply(c *servicelog.Call, m protocol.Message) {
	c.Answer = m.Name
	c.Columns = []byte(m.Columns)
	c.Says = m.Reply.Says
	c.Code = m.Reply.Code
	c.InTransaction = m.Reply.InTransaction
	c.Interpret()
}

// objectOf spells a table or key of c as the changes of the stores do: a table keeps its name, and a key becomes a pattern.
func objectOf(c *servicelog.Call, name string) string {
	if c.IsSQL() {
		return name
	}
	return patternOf(name)
}

// objectsOf returns the distinct tables or key patterns for names, in order.
func objectsOf(c *servicelog.Call, names []string) []string {
	var objects []string
	for _, name := range names {
		if object := objectOf(c, name); !slices.Contains(objects, object) {
			objects = append(objects, object)
		}
	}
	return objects
}

func patternOf(key string) string { return contents.Pattern(cutOff.ReplaceAllString(key, "*")) }

// setNames sets the Name, Text and Command of c. Stored stories find a call by its Command, such as UPDATE:accounts,
// so any change in that spelling breaks them.
func setNames(c *servicelog.Call, m protocol.Message) {
	c.Name = m.Name
	c.Text = cmp.Or(m.Text, m.Name)
	words := strings.Fields(c.Name)
	switch {
	case c.IsSQL():
		c.Command = words[0]
		if match := firstTable.FindStringSubmatch(c.Name + "; " + c.Text); match != nil {
			c.Command += ":" + match[1]
		}
	case c.Protocol == "RESP":
		setRedisNames(c, words[0], words[1:])
	case c.Protocol == "gRPC":
		c.Command = strings.Join(words, ":")
	case c.Protocol == "":
		c.Command = "message"
	default:
		pattern := contents.Pattern(strings.ReplaceAll(c.Name, "…", "*"))
		c.Command = strings.Join(strings.Fields(pattern), ":")
	}
}

// setRedisNames names a call to Redis by its verb and the pattern of its first key: GET cart:17 has the Command GET:cart:*.
func setRedisNames(c *servicelog.Call, verb string, arguments []string) {
	if strings.HasPrefix(verb, "EVAL") {
		c.Name, arguments = describeScript(c, arguments)
	}
	// A secret that has lost its end would not be masked, so most of it is removed here.
	c.Name = cutToken.ReplaceAllString(c.Name, "$1…")
	c.Text = cutToken.ReplaceAllString(c.Text, "$1…")
	c.Command = strings.TrimSuffix(verb, "SHA")
	if len(arguments) > 0 {
		c.Command += ":" + patternOf(arguments[0])
	}
}

// describeScript returns a name for an EVAL call, such as "script GET+DEL lock:7", and the keys of the script.
func describeScript(c *servicelog.Call, arguments []string) (name string, keys []string) {
	keys = arguments[min(1, len(arguments)):] // the first argument is the script or its hash
	_, steps, sourceKnown := strings.Cut(c.Text, " {")
	if !sourceKnown {
		return phrase("script", keys[:min(2, len(keys))]), keys
	}
	var verbs []string
	for step := range strings.SplitSeq(strings.TrimSuffix(steps, "}"), "; ") {
		verbs = append(verbs, strings.Fields(step)[0])
	}
	name = phrase("script "+strings.Join(slices.Compact(verbs), "+"), keys)
	if len(keys) == 0 {
		return name, c.Objects
	}
	return name, keys
}

// phrase joins first and rest with spaces.
func phrase(first string, rest []string) string {
	return strings.Join(append([]string{first}, rest...), " ")
}
