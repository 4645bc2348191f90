package rig

import (
	"cmp"
	"maps"
	"net"
	"strings"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/sys/home"
)

// forUser returns the placeholders for a command on the user's machine. If this process is away, their addresses are
// tunnels. done closes that of {port1}, because each request has its own.
func (r *Rig) forUser(own program.Values) (v program.Values, done func(), err error) {
	if !home.Away() {
		return own, nil, nil
	}
	v = maps.Clone(own)
	expose := func(address string) string {
		exposed, failure := home.Expose(address)
		err = cmp.Or(err, failure)
		return exposed
	}
	for _, prefix := range []string{"", "data."} {
		if own[prefix+"address"] == "" {
			continue
		}
		addresses, urls := strings.Split(own[prefix+"addresses"], ","), own[prefix+"urls"]
		for i, address := range addresses {
			addresses[i] = expose(address)
			urls = strings.Replace(urls, address, addresses[i], 1)
		}
		v[prefix+"addresses"], v[prefix+"urls"] = strings.Join(addresses, ","), urls
		v[prefix+"address"], v[prefix+"url"] = addresses[0], strings.Replace(own[prefix+"url"], own[prefix+"address"], addresses[0], 1)
		v[prefix+"host"], v[prefix+"port"], _ = net.SplitHostPort(addresses[0]) // it fails only after another error
	}
	if address, ok := strings.CutPrefix(own[program.API], "http://"); ok {
		v[program.API] = "http://" + expose(address)
	}
	if address, ok := strings.CutPrefix(own[program.SMTPURL], "smtp://"); ok {
		maps.Copy(v, program.MailValues(expose(address)))
	}
	if port := own[program.FreePort(1)]; port != "" {
		_, v[program.FreePort(1)], _ = net.SplitHostPort(expose("127.0.0.1:" + port))
		done = func() { home.Conceal("127.0.0.1:" + port) }
	}
	v[program.Dir] = r.files
	return v, done, err
}
