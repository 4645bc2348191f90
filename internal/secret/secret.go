// Package secret keeps passwords and tokens out of everything that lockcheck writes.
package secret

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Mask stands in for a secret.
const Mask = "xxxxx"

// words are the endings of the names of flags, parameters and variables that hold secrets.
var words = []string{"password", "passwd", "passphrase", "pass", "pwd", "secret", "token", "auth", "credentials", "apikey", "api-key", "api_key", "access-key", "access_key", "secret-key", "secret_key"}

var (
	anyWord = `(?:` + strings.Join(words, "|") + `)`
	// flag matches a flag that takes a secret. -a is that of redis-cli.
	flag = regexp.MustCompile(`(?i)^(?:-[\w.-]*` + anyWord + `|-a)$`)
	// mysqlTool matches a program that takes its password as -pPASSWORD.
	mysqlTool = regexp.MustCompile(`(?:^|/)(?:mysql|mariadb)[\w-]*$`)
	// loginFlag matches a flag that takes USER:PASSWORD.
	loginFlag = regexp.MustCompile(`^(?:-u|--user|--login)$`)
	variable  = regexp.MustCompile(`(?i)^[\w.-]*` + anyWord + `$`)
	// keyVariable matches names such as STRIPE_KEY. Their values count as secrets if they are long,
	// unless the name contains LOCK.
	keyVariable = regexp.MustCompile(`^[A-Z\d_]+_(?:KEY|KEY_BASE|SALT|WEBHOOK|WEBHOOK_URL)$`)
	// parameter matches a secret in the query of a URL.
	parameter = regexp.MustCompile(`(?i)[?&][^=&]*(?:(?:password|secret|token)[^=&]*|` + anyWord + `)=[^&#]*`)
	// login matches an address in a text, up to the end of its user and password.
	login = regexp.MustCompile(`(?i)[a-z][a-z0-9+.-]*://[^\s/"]*@|[\w.-]*:[^\s"]+@(?:tcp|unix)\(`)
	// labelled matches a secret in a text by what stands before it. One of its groups is the secret.
	labelled = regexp.MustCompile(`(?i)(?:` + anyWord + `(?:=|\\?["']: ?)|password: |--[\w-]*(?:password|secret|token) |\bbearer |authorization: basic )` +
		`(?:\\?"([^"\\]+)|'([^']+)|([^\s"'\\&,;)}]+))`)
	// placeholder matches {password} and {data.password}, which are no secrets. The closing brace is
	// optional, because the pattern labelled ends a value before it.
	placeholder = regexp.MustCompile(`^\{(?:data\.)?password\}?$`)
	// fencingToken matches what labelled would mistake for a secret.
	fencingToken = regexp.MustCompile(`(?i)^token\W+(?:-?\d+|null|none)\W*$`)
)

// namesUsers lists the schemes in which a name without a password is a user. Elsewhere it is a
// token, as in nats://TOKEN@host.
var namesUsers = []string{"postgres", "postgresql", "mysql", "mariadb", "ssh"}

// URL masks the secrets in an address, which need not be valid.
func URL(address string) string { return replaceInURL(address, mask) }

func mask(value string) string {
	if placeholder.MatchString(value) {
		return value
	}
	return Mask
}

// replaceInURL replaces each secret in an address with what replace returns for it.
func replaceInURL(address string, replace func(secret string) string) string {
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

// replaceInText does the same for the secrets that a text gives away by their form.
func replaceInText(text string, replace func(secret string) string) string {
	// Logs can be huge, and most of their lines need no regular expression.
	if strings.Contains(text, "@") {
		text = login.ReplaceAllStringFunc(text, func(address string) string { return replaceInURL(address, replace) })
	}
	lower := strings.ToLower(text)
	if !strings.Contains(lower, "bearer") && !slices.ContainsFunc(words, func(w string) bool { return strings.Contains(lower, w) }) {
		return text
	}
	return labelled.ReplaceAllStringFunc(text, func(match string) string {
		if fencingToken.MatchString(match) {
			return match
		}
		value := cmp.Or(labelled.FindStringSubmatch(match)[1:]...)
		return strings.TrimSuffix(match, value) + replace(value)
	})
}

// Args masks the secrets in the arguments of a command.
func Args(args []string) []string { return replaceInArgs(args, mask) }

func replaceInArgs(args []string, replace func(secret string) string) []string {
	replaced := slices.Clone(args)
	for i, arg := range args {
		name, value := "", arg
		if i > 0 && (flag.MatchString(args[i-1]) || loginFlag.MatchString(args[i-1])) && !strings.HasPrefix(arg, "--") {
			name = args[i-1]
		} else if n, v, ok := strings.Cut(arg, "="); ok {
			name, value = n, v
		}
		head := strings.TrimSuffix(arg, value)
		user, password, isLogin := strings.Cut(value, ":")
		switch {
		case i > 0 && len(arg) > 2 && strings.HasPrefix(arg, "-p") && mysqlTool.MatchString(args[0]):
			replaced[i] = "-p" + replace(arg[2:])
		case value != "" && (flag.MatchString(name) || variable.MatchString(name)),
			len(value) >= distinctive && keyVariable.MatchString(name) && !strings.Contains(name, "LOCK"):
			replaceInText(arg, replace) // the value may go on with other settings, as in "password=a host=b"
			replaced[i] = head + replace(value)
		case isLogin && loginFlag.MatchString(name):
			replaced[i] = head + user + ":" + replace(password)
		case strings.Count(arg, "://") <= 1 && !strings.Contains(arg, " "):
			replaced[i] = replaceInText(replaceInURL(arg, replace), replace)
		default:
			replaced[i] = replaceInText(arg, replace)
		}
	}
	return replaced
}

// distinctive is the length from which a secret is unlikely to be part of another word.
const distinctive = 8

// Set holds known secrets. The zero value knows none, and still hides those that a text gives
// away by their form.
type Set struct{ values []string } // the longest first, because one may contain another

// Find returns the secrets in arguments or URLs, and in environment variables (NAME=VALUE).
func Find(args, environ []string) Set {
	var s Set
	add := func(value string) string {
		decoded, _ := url.PathUnescape(value) // "" if the value is not encoded
		for _, v := range []string{value, decoded} {
			if quoted := strconv.Quote(v); v != "" && v != Mask && !placeholder.MatchString(v) {
				s.values = append(s.values, v, url.QueryEscape(v), quoted[1:len(quoted)-1])
			}
		}
		return Mask
	}
	replaceInArgs(args, add)
	replaceInArgs(environ, func(value string) string {
		if len(value) < distinctive || strings.HasPrefix(value, "/") {
			return Mask // a switch or a path, as in NO_AUTH=1 or PWD=/home
		}
		return add(value)
	})
	slices.SortFunc(s.values, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	s.values = slices.Compact(s.values)
	return s
}

// Hide masks the secrets in a text. It masks a short known secret only as a whole word.
func (s Set) Hide(text string) string {
	for _, v := range s.values {
		if len(v) >= distinctive {
			text = strings.ReplaceAll(text, v, Mask)
		} else if strings.Contains(text, v) {
			word := regexp.MustCompile(`(^|[^\pL\d]|\\[nrt])` + regexp.QuoteMeta(strings.ToValidUTF8(v, "\uFFFD")) + `($|[^\pL\d])`)
			for range 2 { // two neighbours share the character between them
				text = word.ReplaceAllString(text, "${1}"+Mask+"${2}")
			}
		}
	}
	return replaceInText(text, mask)
}

// HideArgs masks the known secrets in the arguments of a command, and those that [Args] finds.
func (s Set) HideArgs(args []string) []string {
	hidden := Args(args)
	for i, arg := range hidden {
		hidden[i] = s.Hide(arg)
	}
	return hidden
}
