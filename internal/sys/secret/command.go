package secret

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/sys/shell"
)

var (
	// flag matches a flag that takes a secret, unless notFlag matches it too.
	flag    = regexp.MustCompile(`(?i)(?:^|=)-[\w.-]*` + anyWord + `$`)
	notFlag = regexp.MustCompile(`(?i)-(?:no|skip|ask|disable|without)-|bypass$`)
	// takesLogin matches a flag or a variable that takes USER:PASSWORD.
	takesLogin = regexp.MustCompile(`^(?:-u|--(?:proxy-)?user|--login|(?:\w+_)?(?:USER|USERNAME|LOGIN))$`)
	userID     = regexp.MustCompile(`^\d+:\d+$`)
	variable   = regexp.MustCompile(`(?i)^[\w.-]*` + anyWord + `$`)
	// keyVariable matches names such as STRIPE_KEY. Their values count as secrets if they are long,
	// unless the name contains LOCK.
	keyVariable = regexp.MustCompile(`^[A-Z\d_]+_(?:KEY|KEY_BASE|SALT|WEBHOOK|WEBHOOK_URL)$`)
	// header matches an HTTP header up to its secret, and headerFlag a flag that takes a header.
	header     = regexp.MustCompile(`(?i)^(?:[\w-]*authorization: *(?:[\w-]+ +)?|[\w-]*(?:` + anyWord + `|-key|cookie): *)`)
	headerFlag = regexp.MustCompile(`^(?:-[a-zA-Z]*H|--header)$`)
	// scriptFlag matches the flag of a shell that takes a script.
	scriptFlag = regexp.MustCompile(`^-[a-z]*c$`)

	// mysqlTool matches a program that takes its password as -pPASSWORD, redisTool one that takes it after -a.
	mysqlTool = regexp.MustCompile(`(?:^|/)(?:mysql|mariadb)[\w-]*$`)
	redisTool = regexp.MustCompile(`(?:redis|valkey|keydb)-(?:cli|benchmark)$|(?i)^\$\{?redis`)
	redisUser = regexp.MustCompile(`(?i)^(?:setuser|--user)$`)
	redisName = regexp.MustCompile(`(?i)^(?:requirepass|masterauth)$`)

	// shellWord matches a word of a script, and shellQuote a part of it that is quoted or escaped.
	shellQuote = regexp.MustCompile(`(?s)\\.|"(?:[^"\\]|\\.)*"|'[^']*'`)
	shellWord  = regexp.MustCompile(`(?:[^\s"'\\;|&<>()` + "`" + `]|\b&\b|` + shellQuote.String() + `)+`)
	unescape   = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\$`, `$`)
)

// Args masks the secrets in the arguments of a command. An argument may be a shell script.
func Args(args []string) []string { return replaceInArgs(args, mask) }

func replaceInArgs(args []string, replace replacer) []string {
	return replaceInCommand(args, false, replace)
}

// replaceInCommand replaces the secrets in the words of one command. In a script, most commands are
// common tools, so -a means a password only to those of Redis.
func replaceInCommand(args []string, inScript bool, replace replacer) []string {
	takesSecret := func(name string) bool {
		return flag.MatchString(name) && !notFlag.MatchString(name) || redisName.MatchString(name)
	}
	replaced := slices.Clone(args)
	var previous string
	var ofMySQL, ofRedis, ofUser, ofAuth bool // what earlier words have shown
	for i, arg := range args {
		name, value, isAssignment := strings.Cut(arg, "=")
		if !isFlag(arg) && (takesSecret(previous) || takesLogin.MatchString(previous) && previous[0] == '-' || headerFlag.MatchString(previous)) || !isAssignment {
			name, value = previous, arg
		}
		head := strings.TrimSuffix(arg, value)
		user, password, isLogin := strings.Cut(value, ":")
		switch {
		case isFlag(arg) && !isAssignment:
		case scriptFlag.MatchString(previous) && strings.ContainsAny(arg, " \t\n"):
			replaced[i] = replaceInScript(arg, replace)
		case ofMySQL && strings.HasPrefix(arg, "-p"):
			replaced[i] = "-p" + replace(arg[2:])
		case ofUser && strings.HasPrefix(arg, ">"):
			replaced[i] = ">" + replace(arg[1:])
		case previous == "-a" && !isFlag(arg) && (ofRedis || !inScript), ofAuth && i == len(args)-1:
			replaced[i] = replace(arg)
		case takesSecret(name), head != "" && variable.MatchString(name) && !notFlag.MatchString(name),
			head != "" && len(value) >= distinctive && keyVariable.MatchString(name) && !strings.Contains(name, "LOCK"):
			if head != "" {
				replaceInText(arg, replace) // the value may go on with other settings, as in "password=a host=b"
			}
			replaced[i] = head + replace(value)
		case isLogin && takesLogin.MatchString(name) && !userID.MatchString(value) && !strings.HasPrefix(password, "//"):
			replaced[i] = head + user + ":" + replace(password)
		case !isFlag(arg) && followsLabel(args[:i]):
			value = strings.Trim(arg, `"'`)
			replaced[i] = strings.Replace(arg, value, replace(value), 1)
		case headerFlag.MatchString(name) && header.MatchString(value):
			before := header.FindString(value)
			replaced[i] = head + before + replace(value[len(before):])
		case strings.ContainsAny(arg, " \t\n"):
			replaced[i] = replaceInScript(arg, replace)
		case strings.Count(arg, "://") <= 1:
			replaced[i] = replaceInText(replaceInURL(arg, replace), replace)
		default:
			replaced[i] = replaceInText(arg, replace)
		}
		previous = arg
		ofMySQL, ofRedis, ofUser = ofMySQL || mysqlTool.MatchString(arg), ofRedis || redisTool.MatchString(arg), ofUser || redisUser.MatchString(arg)
		ofAuth = ofAuth || ofRedis && strings.EqualFold(arg, "auth")
	}
	return replaced
}

func isFlag(arg string) bool { return strings.HasPrefix(arg, "--") || len(arg) == 2 && arg[0] == '-' }

// replaceInScript replaces the secrets in a text, and in the commands that a shell would see in it.
// The text need not be a valid script. What has no secret stays as it is written.
func replaceInScript(script string, replace replacer) string {
	script = replaceInText(script, replace)
	var b strings.Builder
	done := 0
	for _, command := range commandsOf(script) {
		args := make([]string, len(command))
		for i, at := range command {
			args[i] = unquote(script[at[0]:at[1]])
		}
		if args[0] == script {
			return script // there is nothing more to take apart
		}
		for i, arg := range replaceInCommand(args, true, replace) {
			if arg == args[i] {
				continue
			}
			from, to := command[i][0], command[i][1]
			if within := strings.Index(script[from:to], args[i]); within >= 0 {
				from, to = from+within, from+within+len(args[i])
			} else {
				arg = shell.Quote(arg)
			}
			b.WriteString(script[done:from] + arg)
			done = to
		}
	}
	return b.String() + script[done:]
}

// commandsOf returns the bounds of the words of each command in a script.
func commandsOf(script string) (commands [][][]int) {
	end := 0
	for _, at := range shellWord.FindAllStringIndex(script, -1) {
		if commands == nil || strings.Trim(script[end:at[0]], " \t") != "" {
			commands = append(commands, nil)
		}
		if end = at[1]; script[at[0]:end] != "\\\n" || commands[len(commands)-1] == nil {
			commands[len(commands)-1] = append(commands[len(commands)-1], at)
		}
	}
	return commands
}

// unquote returns the argument that a shell makes of a word, but expands nothing.
func unquote(word string) string {
	return shellQuote.ReplaceAllStringFunc(word, func(part string) string {
		switch part[0] {
		case '"':
			return unescape.Replace(part[1 : len(part)-1])
		case '\'':
			return part[1 : len(part)-1]
		}
		return strings.TrimSuffix(part[1:], "\n")
	})
}
