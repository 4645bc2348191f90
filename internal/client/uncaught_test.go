package client

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/record"
)

func TestWhoseExceptionEndedTheProcess(t *testing.T) {
	const (
		header  = "/app/node_modules/redis-parser/lib/parser.js:179\n    return new ReplyError(string)\n           ^\n\n"
		reply   = "ReplyError: READONLY You can't write against a read only replica.\n    at parseError (/app/node_modules/redis-parser/lib/parser.js:179:12)\n"
		typo    = "TypeError: x is not a function\n    at onLockLost (file:///app/index.js:9:3)\n"
		trailer = "\nNode.js v20.20.2\n"
		panics  = "panic: boom\n\ngoroutine 7 [running]:\npanic({0x1, 0x2})\n\t/go/src/runtime/panic.go:8 +0x1\n"
	)
	for name, c := range map[string]struct {
		log  string
		want record.Thrower
	}{
		"a rejection in the library":      {header + reply + trailer, record.ByLibrary},
		"after an error that was logged":  {typo + header + reply + trailer, record.ByLibrary},
		"a file with the adapter's name":  {header + "Error: x\n    at f (/app/node_modules/lock/index.js:1:1)\n" + trailer, record.ByLibrary},
		"a mistake in the adapter":        {"file:///app/index.js:9\n  x()\n  ^\n\n" + typo + trailer, record.ByAdapter},
		"the adapter does not listen":     {"node:events:502\n" + reply + "Emitted 'error' event on Client instance at:\n" + trailer, record.ByAdapter},
		"an error that was only logged":   {reply, ""},
		"a crash of the previous process": {header + reply + trailer + "lost the lock\n", ""},
		"a panic in the library":          {panics + "example.com/lock.(*Lock).renew(0xc0)\n\t/lock.go:3 +0x1\nmain.main()\n", record.ByPanic},
		"a panic in the adapter":          {panics + "main.watch(...)\n\t/main.go:3\n", record.ByAdapter},
		"only the word":                   {"panic: lost the lock\n", ""},
		"nothing":                         {"", ""},
	} {
		if got := throwerIn(c.log, []string{"/app/index.js"}); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
