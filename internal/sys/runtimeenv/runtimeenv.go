// Package runtimeenv keeps the options that the environment gives to every JVM and every Node away from the programs
// whose command lockcheck has chosen. Those options are meant for the user's application: a collector or a heap size
// contradicts lockcheck's flags, and an agent or a loader may be missing.
package runtimeenv

import (
	"os"
	"regexp"
	"strings"
)

var (
	option = regexp.MustCompile(`(?:[^\s"']|"[^"]*"|'[^']*')+`)
	// needed matches the options that a client may need for its servers, such as those for certificates.
	needed = regexp.MustCompile(`^["']?(?:-D|--use-\w+-ca$|--dns-result-order=)`)
)

// Overrides returns NAME=VALUE for each variable that has such options. The value has only the JVM's system
// properties, and Node's options for certificates and DNS.
func Overrides() (env []string) {
	for _, name := range []string{"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "NODE_OPTIONS"} {
		all := option.FindAllString(os.Getenv(name), -1)
		var kept []string
		for _, o := range all {
			if needed.MatchString(o) {
				kept = append(kept, o)
			}
		}
		if len(kept) < len(all) {
			env = append(env, name+"="+strings.Join(kept, " "))
		}
	}
	return env
}

// Apply sets the [Overrides] for all programs that this process starts from now on.
func Apply() error {
	for _, override := range Overrides() {
		name, value, _ := strings.Cut(override, "=")
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	return nil
}
