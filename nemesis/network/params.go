package network

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
)

// params parses a fault's parameters and keeps the first error.
type params struct {
	fault  string
	values map[string]string
	err    error
}

func (p *params) fail(name, want string) {
	if p.err == nil {
		p.err = fmt.Errorf("%s: %s is %q, want %s", p.fault, name, p.values[name], want)
	}
}

// oneOf returns a parameter that must be one of words; the first is the default.
func (p *params) oneOf(name string, words ...string) string {
	v, ok := p.values[name]
	if !ok {
		return words[0]
	}
	if !slices.Contains(words, v) {
		p.fail(name, strings.Join(words, ", ")+" or nothing")
	}
	return v
}

func (p *params) duration(name string, byDefault, least time.Duration) time.Duration {
	v, ok := p.values[name]
	if !ok {
		return byDefault
	}
	d, err := time.ParseDuration(v)
	if err != nil || d < least || d > time.Minute {
		p.fail(name, fmt.Sprintf("a time from %v to 1m, such as 50ms", least))
	}
	return d
}

func (p *params) number(name string, byDefault, least, most int64) int64 {
	v, ok := p.values[name]
	if !ok {
		return byDefault
	}
	n, err := strconv.ParseInt(v, 10, 64)
	if err != nil || n < least || n > most {
		p.fail(name, fmt.Sprintf("a number from %d to %d", least, most))
	}
	return n
}

// bytes returns a size such as 500 or 64KB. After an error it returns the default.
func (p *params) bytes(name string, byDefault, least, most uint64) int {
	v, ok := p.values[name]
	if !ok {
		return int(byDefault)
	}
	n, err := humanize.ParseBytes(v)
	if err != nil || n < least || n > most {
		p.fail(name, fmt.Sprintf("bytes from %d to %d, such as 64KB", least, most))
		return int(byDefault)
	}
	return int(n)
}
