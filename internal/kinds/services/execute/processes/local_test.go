package processes

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

func TestPortsAreComparedAsNumbers(t *testing.T) {
	for value, want := range map[string]bool{
		"1433":                                 true,
		"127.0.0.1:1433":                       true,
		"127.0.0.1:80,127.0.0.1:1433,[::1]:81": true,
		"postgres://u:p@127.0.0.1:1433/db":     true,
		"41433":                                false,
		"127.0.0.1:41433":                      false,
		"127.0.0.1:14330":                      false,
		"/tmp/1433/files":                      false,
		"postgres://u:1433@127.0.0.1:5000/db":  false,
	} {
		if got := hasPort(program.Values{"x": value}, 1433); got != want {
			t.Errorf("%s: got %v, want %v", value, got, want)
		}
	}
}
