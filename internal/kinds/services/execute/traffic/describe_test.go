package traffic

import (
	"cmp"
	"testing"

	"github.com/lockcheck/lockcheck/internal/record/servicelog"
	"github.com/lockcheck/lockcheck/internal/wire/protocol"
)

func TestNamesOfCalls(t *testing.T) {
	for _, tt := range []struct{ protocol, name, text, wantCommand, wantName string }{
		{protocol: "PostgreSQL", name: "BEGIN", wantCommand: "BEGIN"},
		{protocol: "PostgreSQL", name: "SELECT", text: "SELECT a FROM public.seats FOR UPDATE", wantCommand: "SELECT:seats"},
		{protocol: "RESP", name: "GET cart:17", wantCommand: "GET:cart:*"},
		{protocol: "RESP", name: "GET login:abcdefghijklmnopqr…", wantCommand: "GET:login:*", wantName: "GET login:abcdef…"},
		{protocol: "RESP", name: "EVALSHA 1f2e lock:7", wantCommand: "EVAL:lock:*", wantName: "script lock:7"},
		{
			protocol: "RESP", name: "EVAL 1f2e lock:7", text: "EVAL {GET lock:7; DEL lock:7}",
			wantCommand: "EVAL:lock:*", wantName: "script GET+DEL lock:7",
		},
		{protocol: "HTTP", name: "POST /charges/17", wantCommand: "POST:/charges/*"},
		{name: "12 bytes", wantCommand: "message"},
	} {
		c := &servicelog.Call{Protocol: tt.protocol}
		var m protocol.Message
		m.Name = tt.name
		m.Text = tt.text
		setNames(c, m)
		if c.Command != tt.wantCommand || c.Name != cmp.Or(tt.wantName, tt.name) {
			t.Errorf("%s: got the command %q and the name %q", tt.name, c.Command, c.Name)
		}
	}
}
