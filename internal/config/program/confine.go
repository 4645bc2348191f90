package program

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/settings"
	"github.com/lockcheck/lockcheck/internal/sys/confine"
)

// Confinement has the settings that keep a program away from servers that are not the test's. [Config.Fields] explains them.
type Confinement struct {
	Confine bool `json:"confine,omitempty"`
	// Fence is set while a test runs the program on this machine.
	Fence *confine.Fence `json:"-"`
}

func (c *Confinement) fields() []settings.Field {
	return []settings.Field{
		{Name: "confine", Doc: "refuse connections to servers that the test has not started, and stop the test if such a server is a database or a cache. Without this flag, lockcheck only warns. The containers of a compose file are always confined", Value: &c.Confine},
	}
}

// AllowedAddresses returns the entries of --allow-host as HOST:PORT. The settings must have been checked.
func (c *Config) AllowedAddresses() (all []string) {
	for _, text := range c.Allowed {
		if host, _ := ParseHost(text); host.Port == 0 {
			all = append(all, host.Name+":80", host.Name+":443")
		} else {
			all = append(all, fmt.Sprint(host.Name, ":", host.Port))
		}
	}
	return all
}

// checkAllowed passes the mistakes in --allow-host to wrong. Package compose checks the names of services.
func (c *Config) checkAllowed(wrong func(field string, err error)) {
	for _, text := range c.Allowed {
		host, err := ParseHost(text)
		if strings.HasPrefix(host.Name, "*") && !c.Contained() {
			err = errors.New("without a compose file, lockcheck sees only addresses: name each host in full")
		}
		wrong(AllowField, err)
	}
}
