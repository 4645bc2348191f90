package execute

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/servers/contents"
)

// This file tells whether another executor can work beside this one. Call its methods only between stories.

// Memory returns how many bytes the servers and the copies occupy, or 0 if the system does not tell.
func (x *Executor) Memory() int64 { return x.live.stage.Memory() }

// UnreadStore names a store that the recorded requests of app use, and whose data lockcheck cannot restore.
// It returns "" if there is none.
func (x *Executor) UnreadStore(app *Application) string {
	if len(app.Unread) > 0 {
		return app.Unread[0]
	}
	var unread []string
	for _, server := range x.live.stage.Endpoints() {
		if !contents.Known(server) {
			unread = append(unread, server.Name)
		}
	}
	for _, exchange := range app.Recording.Exchanges {
		for _, c := range exchange.Calls {
			hasUnknownProtocol := c.Protocol == "" && c.Server != servicelog.API
			if hasUnknownProtocol || slices.Contains(unread, c.Server) {
				return c.Server
			}
		}
	}
	return ""
}
