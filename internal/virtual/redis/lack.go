package redis

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lockcheck/lockcheck/internal/virtual"
	"github.com/lockcheck/lockcheck/internal/virtual/bubble"
)

// lack fails the run, because the server lacks something. It returns the error for the client,
// which alone would not do: many locks take any error for a refusal.
func lack(what string) error {
	err := virtual.Lack{Server: "Redis", What: what}
	bubble.Fail(err)
	return fmt.Errorf("ERR %w", err)
}

// dispensable are the commands that clients send when they connect, and that no lock depends on.
var dispensable = []string{"CLIENT CAPA", "CLIENT MAINT_NOTIFICATIONS", "CLIENT NO-EVICT", "CLIENT NO-TOUCH", "CLIENT SETINFO", "READONLY", "READWRITE"}

// rejected is the command that package transient sends to get an error. A real Redis lacks it too.
const rejected = "LOCKCHECK_LETS_THIS_FAIL"

// lackingInLua are the names that only the scripts of a real Redis can use.
var lackingInLua = strings.Fields(`bit cmsgpack coroutine gcinfo os struct
	cjson.decode_array_with_array_mt cjson.decode_invalid_numbers cjson.decode_max_depth cjson.encode_invalid_numbers cjson.encode_keep_buffer
	cjson.encode_max_depth cjson.encode_number_precision cjson.encode_sparse_array cjson.new cjson.null
	redis.REDIS_VERSION redis.REDIS_VERSION_NUM redis.acl_check_cmd redis.breakpoint redis.debug redis.set_repl redis.setresp`)

// These match the errors with which miniredis refuses what it does not know.
var (
	unknownCommand    = regexp.MustCompile(`^-ERR unknown command`)
	unknownSubcommand = regexp.MustCompile(`^-.*(unknown subcommand|not supported)`)
	unknownOption     = regexp.MustCompile(`(?i)^-ERR (syntax error|unsupported)`)
)

// lackIn returns what the server lacks according to the reply of miniredis to a command, or "".
func lackIn(command []string, reply []byte) string {
	if !bytes.HasPrefix(reply, []byte("-")) {
		return ""
	}
	name := strings.ToUpper(command[0])
	switch {
	case unknownCommand.Match(reply):
	case unknownSubcommand.Match(reply):
		name = strings.ToUpper(strings.Join(command[:min(2, len(command))], " "))
	case unknownOption.Match(reply):
		return fmt.Sprintf("an option in %.200q", name+" "+strings.Join(command[1:], " "))
	default:
		return ""
	}
	if slices.Contains(dispensable, name) || name == rejected {
		return ""
	}
	return "the command " + strings.Join(strings.Fields(name), " ") // a reply must be one line
}
