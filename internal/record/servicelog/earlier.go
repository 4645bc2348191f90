package servicelog

import (
	"hash/crc32"
	"regexp"
	"strings"

	"github.com/lockcheck/lockcheck/internal/judge/cause/effect"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

// The histories of earlier releases have no facts. This file recovers from their texts what the verdict and the cause need.

// stillQueued is part of the failure of Log.Recovery if Log.StillQueued is true.
const stillQueued = "is still unfinished in"

var transactionOptions = regexp.MustCompile(`(SET TRANSACTION|BEGIN|START TRANSACTION) …`)

func (l *Log) recoverFacts() {
	l.StillQueued = l.StillQueued || l.Recovery != nil && strings.Contains(l.Recovery.Failure, stillQueued)
	for _, c := range l.Calls {
		if c.IsSQL() {
			f := sqllabel.PostgreSQL.Label([]byte(strings.ReplaceAll(c.Text, label.Ellipsis, "0"))).Facts
			c.Does, c.Below = f.Does&^fact.Unknown, f.Below.List()
		} else if effect.Of(c.Protocol, c.Text, "").Any(effect.Guarded | effect.Opaque) {
			c.Does = fact.Guarded
		}
		if transactionOptions.MatchString(c.Text) {
			c.Does |= fact.KeepsSnapshot
		}
		if c.Name == "Lease/LeaseGrant" || strings.HasSuffix(c.Name, "/lease/grant") {
			c.Does |= fact.GrantsLease
		}
		if code, isError := strings.CutPrefix(c.Answer, "ERROR "); isError || c.Failed {
			c.Code = code
		} else if strings.HasPrefix(c.Answer, "0 rows") {
			c.Says = fact.Rows | fact.Empty
		}
		c.Form = crc32.ChecksumIEEE([]byte(c.Text))
	}
}
