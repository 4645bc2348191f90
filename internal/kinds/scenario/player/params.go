package player

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/nemesis"
	"github.com/lockcheck/lockcheck/scenarios"
)

// CheckParams returns the errors in the parameters of the scenario's faults. Times in them
// may be multiples of the TTL.
func CheckParams(sc *scenarios.Scenario, ttl time.Duration) error {
	var errs []error
	for _, f := range sc.Faults() {
		kind, err := nemesis.Find(f.Fault)
		if err != nil {
			continue // Scenario.Check reports it
		}
		if f.AtMessage {
			if kind.AtMessage == nil {
				var names []string
				for _, k := range nemesis.AtMessages() {
					names = append(names, k.Name)
				}
				errs = append(errs, scenarios.Error{File: sc.File, Line: f.Line, Msg: fmt.Sprintf(
					"fault %s cannot begin at a message: use %s", f.Fault, strings.Join(names, ", "))})
			}
			continue
		}
		if _, err := kind.Make(paramsInTime(f.With, ttl)); err != nil {
			errs = append(errs, scenarios.Error{File: sc.File, Line: f.Line, Msg: err.Error()})
		}
	}
	return errors.Join(errs...)
}

// paramsInTime returns the parameters of a fault, with multiples of the TTL converted
// to times: "1.5 ttl", "-2 ttl", also within a list, as in "100ms,2 ttl".
func paramsInTime(with map[string]string, ttl time.Duration) map[string]string {
	converted := make(map[string]string, len(with))
	for name, value := range with {
		parts := strings.Split(value, ",")
		for i, p := range parts {
			p = strings.TrimSpace(p)
			if !strings.HasSuffix(p, "ttl") {
				continue
			}
			lead, rest := "", p
			if at := strings.LastIndex(strings.TrimSpace(strings.TrimSuffix(p, "ttl")), " "); at >= 0 {
				lead, rest = p[:at+1], p[at+1:] // as in "slow 0.5 ttl"
			}
			sign := ""
			if r, ok := strings.CutPrefix(rest, "-"); ok {
				sign, rest = "-", r
			}
			if d, err := scenarios.ParseDuration(rest); err == nil {
				parts[i] = lead + sign + d.Of(ttl).String()
			}
		}
		converted[name] = strings.Join(parts, ",")
	}
	return converted
}
