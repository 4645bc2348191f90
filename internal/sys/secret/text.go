package secret

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// parameter matches a secret in the query of a URL.
	parameter = regexp.MustCompile(`(?i)[?&][^=&]*(?:(?:password|secret|token)[^=&]*|` + anyWord + `)=[^&#]*`)
	// login matches an address in a text, up to the end of its user and password.
	login = regexp.MustCompile(`(?i)[a-z][a-z0-9+.-]*://[^\s/"]*@|[\w.-]*:[^\s"]+@(?:tcp|unix)\(`)

	// label matches what stands before a secret in a text. It may include the secret's opening quote.
	label = regexp.MustCompile(`(?i)` + strings.Join([]string{
		`pass(?:word|wd|phrase) += *|(?-i:\bpassword)= +`, // libpq
		anyWord + `(?:=|\\?["']: ?)`,                      // variables, parameters, JSON
		`--[\w-]*(?:password|secret|token|` + strings.Join(keyWords, "|") + `) `,
		`(?:password|private-token|` + strings.Join(keyWords, "|") + `): `,
		`\bx-[\w-]*` + anyWord + `: ?\[?`,
		`authorization\W{1,6}(?:basic|token|api-?key|negotiate) +|\bbearer `,
		`(?:requirepass|masterauth)(?:\\?["'],?)? +`,             // Redis
		`\b(?:password|identified(?: with \w+)? (?:by|as)) +E?'`, // SQL
		`_user=[\w.-]+:`,
	}, "|"))
	endsWithLabel = regexp.MustCompile(`(?:` + label.String() + `)$`)
	// signs are parts of all labels, and of Redis' rules.
	signs = append([]string{"bearer", "identified", "user"}, words...)

	// quoted matches a value in quotes, which may be escaped themselves. One of its groups is the value.
	quoted = regexp.MustCompile(`^(?:"((?:[^"\\\n]|\\.)*)|\\"([^"\\\n]*)|'((?:[^'\\\n]|\\.|'')*))`)
	// fencingToken matches a value that is no secret if it is called a token.
	fencingToken = regexp.MustCompile(`^-?\d+(?:\W*$|[,;&)}\]])`)
	// code matches an expression, as in "password = os.environ[name]" in a stack trace.
	code = regexp.MustCompile(`^(?:=$|[a-z_]+\.[a-z_.]+[(\[])`)

	// redisRules matches the rules for a user of Redis, up to a redirection after their quotes.
	// redisPassword matches a password among them.
	redisRules    = regexp.MustCompile(`(?i)\b(?:setuser\b|user +\S+ +(?:on|off) )(?:[^"']|["'](?:[^ ]| [^>]))*`)
	redisPassword = regexp.MustCompile(`\s(?:\\?"|'|\\)?>[^\s"'\\/&>][^\s"'\\]*`)
)

// namesUsers lists the schemes in which a name without a password is a user. Elsewhere it is a
// token, as in nats://TOKEN@host.
var namesUsers = []string{"postgres", "postgresql", "mysql", "mariadb", "ssh"}

// URL masks the secrets in an address, which need not be valid.
func URL(address string) string { return replaceInURL(address, mask) }

// replaceInURL replaces each secret in an address.
func replaceInURL(address string, replace replacer) string {
	address = parameter.ReplaceAllStringFunc(address, func(p string) string {
		name, value, _ := strings.Cut(p, "=")
		return name + "=" + replace(value)
	})
	scheme, rest, hasScheme := strings.Cut(address, "://")
	if !hasScheme {
		rest = address
	}
	at := strings.LastIndex(rest, "@")
	if at <= 0 {
		return address
	}
	head := strings.TrimSuffix(address, rest)
	if user, password, ok := strings.Cut(rest[:at], ":"); ok {
		return head + user + ":" + replace(password) + rest[at:]
	}
	if hasScheme && !slices.ContainsFunc(namesUsers, func(s string) bool { return strings.HasSuffix(scheme, s) }) {
		return head + replace(rest[:at]) + rest[at:]
	}
	return address
}

// replaceInText replaces the secrets that a text gives away by their form.
func replaceInText(text string, replace replacer) string {
	// Logs can be huge, and most of their lines need no regular expression.
	var b strings.Builder
	for line := range strings.Lines(text) {
		if strings.Contains(line, "@") {
			line = login.ReplaceAllStringFunc(line, func(address string) string { return replaceInURL(address, replace) })
		}
		if hasSign(line) {
			line = replaceLabelled(replaceInRedisRules(line, replace), replace)
		}
		b.WriteString(replaceWebTokens(line, replace))
	}
	return b.String()
}

func hasSign(text string) bool {
	lower := strings.ToLower(text)
	return slices.ContainsFunc(signs, func(sign string) bool { return strings.Contains(lower, sign) })
}

// followsLabel reports whether some words end with a label. A command line that is split at its
// spaces has a header or a DSN in several arguments.
func followsLabel(words []string) bool {
	text := strings.Join(words[max(0, len(words)-2):], " ") + " "
	return hasSign(text) && !notFlag.MatchString(text) && endsWithLabel.MatchString(text)
}

func replaceInRedisRules(line string, replace replacer) string {
	if !strings.Contains(line, ">") {
		return line
	}
	return redisRules.ReplaceAllStringFunc(line, func(rules string) string {
		return redisPassword.ReplaceAllStringFunc(rules, func(rule string) string {
			before, password, _ := strings.Cut(rule, ">")
			return before + ">" + replace(password)
		})
	})
}

// replaceLabelled replaces the values that follow a label.
func replaceLabelled(line string, replace replacer) string {
	var b strings.Builder
	done := 0
	for _, at := range label.FindAllStringIndex(line, -1) {
		if at[0] < done {
			continue // it is part of a value
		}
		name := strings.TrimSuffix(line[at[0]:at[1]], "'")
		from, to := valueAt(line, at[0], at[0]+len(name))
		value := line[from:to]
		if strings.Contains(strings.ToLower(name), "token") && !strings.HasPrefix(name, "--") && fencingToken.MatchString(value) ||
			notFlag.MatchString(name) || strings.HasPrefix(name, "--") && isFlag(value) || strings.Contains(name, " =") && code.MatchString(value) {
			continue
		}
		b.WriteString(line[done:from] + replace(value))
		done = to
	}
	return b.String() + line[done:]
}

// valueAt returns the bounds of the value that follows the label line[start:end]. Without quotes, it
// ends at a space, or at the character that separates the settings around it.
func valueAt(line string, start, end int) (from, to int) {
	if m := quoted.FindStringSubmatchIndex(line[end:]); m != nil {
		group := 2 + slices.IndexFunc(m[2:], func(i int) bool { return i >= 0 })
		return end + m[group], end + m[group+1]
	}
	ends := " \t\r\n\"'\\"
	before := strings.TrimRightFunc(line[:start], func(r rune) bool {
		return r == '_' || r == '-' || r == '.' || '0' <= r && r <= '9' || 'a' <= r|' ' && r|' ' <= 'z'
	})
	switch separator := before[max(0, len(before)-1):]; {
	case separator == "?" || separator == "&":
		ends += "&#"
	case separator == ";":
		ends += ";"
	case strings.ContainsAny(separator, ",{(") || strings.ContainsAny(line[start:end], `"'`):
		ends += ","
	}
	value := line[end:]
	if i := strings.IndexAny(value, ends); i >= 0 {
		value = value[:i]
	}
	punctuation := ",;&)]"
	if !strings.Contains(value, "{") {
		punctuation += "}"
	}
	return end, end + len(strings.TrimRight(value, punctuation))
}
