package client

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// reread returns what Parse makes of a line: the message in its plain form, or the error.
func reread(line string) string {
	r, err := Parse(Trim([]byte(line)))
	if err != nil {
		return err.Error()
	}
	plain, _ := json.Marshal(r)
	return string(plain)
}

func TestParseReadsEveryNumberInAnyNotation(t *testing.T) {
	for _, field := range []string{"id", "protocol", "permits", "production_ttl_ms", "token", "lease_ms", "valid_ms", "after", "elapsed"} {
		for _, number := range []string{`1000`, `1000.0`, `1e3`, `1.0E+3`, `10000e-1`, `"1000"`, `"1000.0"`, `"0001000"`} {
			line := fmt.Sprintf("\uFEFF{%q: %s}\r", field, number)
			if got, want := reread(line), fmt.Sprintf(`{%q:1000}`, field); got != want {
				t.Errorf("%q: got %s, want %s", line, got, want)
			}
		}
	}
}

func TestParseIsExactOrNamesTheField(t *testing.T) {
	for line, want := range map[string]string{
		`{"token":9223372036854775807.0}`:         `{"token":9223372036854775807}`,
		`{"token":"9007199254740993"}`:            `{"token":9007199254740993}`,
		`{"id":1.0,"token":9007199254740993}`:     `{"id":1,"token":9007199254740993}`,
		`{"token":0.0,"lease_ms":null}`:           `{"token":0}`,
		`{"ID":1.0,"more":1.5,"value":"1.0"}`:     `{"id":1,"value":"1.0"}`,
		`{"lease_ms":1000.5,"valid_ms":"999.99"}`: `{"lease_ms":1000,"valid_ms":999}`,
		`{"valid_ms":-0.5}`:                       `{"valid_ms":-1}`,
		`{"valid_ms":0.5}`:                        `"valid_ms" is less than a millisecond`,
		`{"token":1.5}`:                           `"token" must be a whole number`,
		`{"id":1.5}`:                              `"id" must be a whole number`,
		`{"token":1.2345678901234568e+18}`:        `"token" is too large for a floating-point number`,
		`{"token":9223372036854775808}`:           `"token" does not fit`,
		`{"lease_ms":1e999}`:                      `"lease_ms" does not fit`,
		`{"lease_ms":1e999999999}`:                `"lease_ms" must be a number`,
		`{"lease_ms":"1s"}`:                       `"lease_ms" must be a number`,
		`{"token":""}`:                            `"token" must be a number`,
		`{"token":"0x10"}`:                        `"token" must be a number`,
		`{"token":true}`:                          `"token" must be a number`,
		`{"version":1.0}`:                         `"version" must be a string`,
		`{"error":{"code":1}}`:                    `"error" must be a string`,
		`{"capabilities":"lease"}`:                `"capabilities" must be a list of strings`,
		`{"capabilities":[1]}`:                    `"capabilities" must be a list of strings`,
		`7`:                                       `it is not a response`,
		`{"lease_ms":NaN}`:                        `it is not JSON`,
	} {
		if got := reread(line); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", line, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"id":1.0,"type":"ok","token":"12","lease_ms":1.5e3,"capabilities":["lease"]}`)
	f.Add(`{"f":"lost","key":1}`)
	f.Fuzz(func(t *testing.T, line string) {
		if _, err := Parse([]byte(line)); err != nil && strings.Contains(err.Error(), "json:") {
			t.Errorf("%q: the error is Go's: %v", line, err)
		}
	})
}
