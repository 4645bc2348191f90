package request

import (
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// generator makes the value of a system variable from its arguments. It returns "" if it cannot read them.
type generator func(args []string) string

const (
	letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits  = "0123456789"
)

// generators has the system variables of VS Code and IntelliJ that get a new value each time.
var generators = map[string]generator{
	"$uuid": newUUID, "$guid": newUUID, "$random.uuid": newUUID,
	"$randomInt": randomInteger, "$random.integer": randomInteger,
	"$random.alphabetic": randomText(letters), "$random.alphanumeric": randomText(letters + digits), "$random.hexadecimal": randomText(digits + "abcdef"),
	"$random.email":  func([]string) string { return strings.ToLower(rand.Text()) + "@example.com" },
	"$timestamp":     func(args []string) string { return formatTime(time.Now(), append([]string{"unix"}, args...)) },
	"$isoTimestamp":  func([]string) string { return formatTime(time.Now().UTC(), []string{"iso8601"}) },
	"$datetime":      func(args []string) string { return formatTime(time.Now().UTC(), args) },
	"$localDatetime": func(args []string) string { return formatTime(time.Now(), args) },
}

// Pinned returns a request whose system variables keep the values of its first sending, as in a client's retry.
// That request must not be sent concurrently.
func (r Request) Pinned() Request {
	r.pinned = new([]string)
	return r
}

// HasOwnValues reports whether a pinned request was sent with a generated value, such as an idempotency key.
func (r Request) HasOwnValues() bool { return r.pinned != nil && len(*r.pinned) > 0 }

// pin returns the value that the next system variable had in the first sending, or else a fresh one.
func (e *expansion) pin(fresh string) string {
	if e.pinned == nil {
		return fresh
	}
	if e.drawn++; e.drawn > len(*e.pinned) {
		*e.pinned = append(*e.pinned, fresh)
	}
	return (*e.pinned)[e.drawn-1]
}

// system returns the value of a system variable, such as "$randomInt 1 9" or "$random.integer(1, 9)".
func (e *expansion) system(call string) (string, error) {
	words := strings.Fields(strings.NewReplacer("(", " ", ")", " ", ",", " ", "$env.", "$processEnv ").Replace(call))
	if generate := generators[words[0]]; generate != nil {
		if value := generate(words[1:]); value != "" {
			return e.pin(value), nil
		}
		return "", errors.New("lockcheck cannot read these arguments, so write a value in its place")
	}
	if len(words) != 2 || words[0] != "$processEnv" && words[0] != "$dotenv" {
		return "", errors.New("lockcheck does not know this system variable, so write a value in its place")
	}
	advice := errors.New("set it with --env")
	if words[0] == "$dotenv" {
		if value, known := e.source.dotenvValue(words[1]); known {
			return value, nil
		}
		advice = errors.New("add it to the file .env beside the requests, or set it with --env")
	}
	if value, known := e.Variables[words[1]]; known {
		return value, nil
	}
	return "", advice
}

// newUUID returns a random UUID. A library for that would enter the go.mod of everyone who imports locktest.
func newUUID([]string) string {
	b := make([]byte, 16)
	rand.Read(b)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80 // version and variant
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// randomInteger takes a lower limit, and an upper one that it never reaches.
func randomInteger(args []string) string {
	from, to := 0, 1000
	if _, err := fmt.Sscan(strings.Join(args, " "), &from, &to); len(args) > 0 && err != nil || to <= from || to-from < 0 {
		return ""
	}
	return strconv.Itoa(from + mathrand.N(to-from))
}

// randomText returns a generator that takes a length.
func randomText(alphabet string) generator {
	return func(args []string) string {
		length, _ := strconv.ParseUint(strings.Join(args, " "), 10, 16) // 0 for anything but a number
		text := make([]byte, length)
		for i := range text {
			text[i] = alphabet[mathrand.N(len(alphabet))]
		}
		return string(text)
	}
}

// formatTime takes the name of a format, and an optional offset such as "-1 d".
func formatTime(t time.Time, args []string) string {
	if len(args) == 3 {
		n, err := strconv.Atoi(args[1])
		if date, ok := map[string][3]int{"y": {n, 0, 0}, "M": {0, n, 0}, "w": {0, 0, 7 * n}, "d": {0, 0, n}}[args[2]]; ok && err == nil {
			t, args = t.AddDate(date[0], date[1], date[2]), args[:1]
		} else if offset, err := time.ParseDuration(args[1] + args[2]); err == nil {
			t, args = t.Add(offset), args[:1]
		}
	}
	switch strings.Join(args, " ") {
	case "unix":
		return strconv.FormatInt(t.Unix(), 10)
	case "iso8601":
		return t.Format("2006-01-02T15:04:05.000Z07:00")
	case "rfc1123":
		if t.Location() == time.UTC {
			return t.Format(http.TimeFormat)
		}
		return t.Format(time.RFC1123Z)
	}
	return ""
}
