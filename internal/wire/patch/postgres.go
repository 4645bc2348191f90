package patch

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/sqllabel"
)

const (
	postgresHead = 5 // one byte for the type of a frame, and four for its length

	// The names of the patcher's prepared statements and portals.
	aheadName   = "lockcheck_ahead"
	changedName = "lockcheck_changed"

	// mostPrepared bounds the memory for a client that frees its statements with DEALLOCATE, which is not followed.
	mostPrepared = 2048
)

// lastReplies has the types of the frames that end the answer to each type of frame.
var lastReplies = map[byte]string{'P': "1", 'B': "2", 'C': "3", 'D': "Tn", 'E': "CIs", 'S': "Z", 'Q': "Z", 'F': "Z"}

// postgres is the translator for PostgreSQL.
type postgres struct {
	*connection
	prepared map[string][]byte // maps the name of each statement that the client has prepared to its Parse frame
	awaited  []postgresRequest

	inBatch bool // the client has sent frames of the extended protocol, and no Sync yet
	skips   bool // an error makes the server skip the frames until the Sync
	bound   edit // of the statement that the client has bound last

	interjections []interjection
}

// postgresRequest is a frame that awaits its answer.
type postgresRequest struct {
	kind      byte
	isOwn     bool // the client must not see the answer
	edit      edit
	seemsIdle bool          // the client must not learn that it is in a transaction
	replied   chan struct{} // may be nil
}

func (r postgresRequest) endsWithReady() bool { return lastReplies[r.kind] == "Z" }

type interjection struct {
	sql     string
	replied chan struct{}
}

func newPostgres(c *connection) *postgres {
	return &postgres{connection: c, prepared: map[string][]byte{}}
}

// postgresSyntax relies on a BEGIN inside a transaction, which only gives a warning and sets its modes.
var postgresSyntax = syntax{dialect: sqllabel.PostgreSQL, frameSize: postgresSize, begin: "BEGIN READ WRITE"}

func postgresSize(data []byte) int {
	if len(data) < postgresHead {
		return 0
	}
	return max(postgresHead, 1+scan.BigEndian(data[1:postgresHead]))
}

func encode(m interface{ Encode([]byte) ([]byte, error) }) []byte {
	frame, _ := m.Encode(nil) // only a frame of a gigabyte fails
	return frame
}

func (p *postgres) request(frame []byte) []byte {
	body := scan.Fields(frame[postgresHead:])
	switch frame[0] {
	case 'Q':
		return p.query(frame, body.Text())
	case 'B':
		return p.bind(frame)
	case 'E':
		return p.execute(frame)
	case 'X':
		return joined(p.beforeQuit(), frame)
	case 'P':
		p.remember(string(body.Text()), frame)
	case 'C':
		if kind := body.Next(1); string(kind) == "S" {
			delete(p.prepared, string(body.Text()))
		}
	}
	return p.send(frame, postgresRequest{})
}

func (p *postgres) remember(name string, parse []byte) {
	if len(p.prepared) >= mostPrepared {
		clear(p.prepared)
	}
	p.prepared[name] = append(p.prepared[name][:0], parse...)
}

// send notes which answer a frame awaits, and returns the frame.
func (p *postgres) send(frame []byte, r postgresRequest) []byte {
	r.kind = frame[0]
	if lastReplies[r.kind] == "" {
		return frame
	}
	r.seemsIdle = p.begun.hasTransaction && !p.clientOpen
	p.inBatch = !r.endsWithReady()
	p.skips = p.skips && r.kind != 'S'
	if !p.skips {
		p.awaited = append(p.awaited, r)
	}
	return frame
}

func (p *postgres) sendOwn(messages ...pgproto3.FrontendMessage) (out []byte) {
	for _, m := range messages {
		out = append(out, p.send(encode(m), postgresRequest{isOwn: true})...)
	}
	return out
}

func (p *postgres) query(frame, sql []byte) (out []byte) {
	e := p.edit(sql)
	for _, statement := range e.ahead {
		out = append(out, p.sendOwn(&pgproto3.Query{String: withKey(statement, e.key)})...)
	}
	if e.text != nil {
		frame = encode(&pgproto3.Query{String: string(e.text)})
	}
	return joined(out, p.send(frame, postgresRequest{edit: e}))
}

func (p *postgres) bind(frame []byte) (out []byte) {
	var bind pgproto3.Bind
	var parse pgproto3.Parse
	p.bound = edit{}
	if !p.rewrites || bind.Decode(frame[postgresHead:]) != nil || !p.recall(bind.PreparedStatement, &parse) {
		return p.send(frame, postgresRequest{})
	}
	p.bound = p.edit([]byte(parse.Query))
	for _, statement := range p.bound.ahead {
		out = append(out, p.runAhead(statement, parse, bind)...)
	}
	if p.bound.text != nil {
		changed := &pgproto3.Parse{Name: changedName, Query: string(p.bound.text), ParameterOIDs: parse.ParameterOIDs}
		out = append(out, p.sendOwn(closeStatement(changedName), changed)...) // an error may have left the previous one
		bind.PreparedStatement = changedName
		frame = encode(&bind)
	}
	return append(out, p.send(frame, postgresRequest{})...)
}

// recall reports whether the whole Parse of a statement is known, and decodes it.
func (p *postgres) recall(name string, into *pgproto3.Parse) bool {
	frame := p.prepared[name]
	return frame != nil && len(frame) == postgresSize(frame) && into.Decode(frame[postgresHead:]) == nil
}

func closeStatement(name string) *pgproto3.Close { return &pgproto3.Close{ObjectType: 'S', Name: name} }

// runAhead returns the frames that run a statement inside the client's batch. The statement may take its key from the client's parameters.
func (p *postgres) runAhead(statement string, client pgproto3.Parse, values pgproto3.Bind) []byte {
	parse := &pgproto3.Parse{Name: aheadName, Query: withKey(statement, p.bound.key)}
	bind := &pgproto3.Bind{DestinationPortal: aheadName, PreparedStatement: aheadName}
	number, isParameter := bytes.CutPrefix(p.bound.key, []byte("$"))
	n, err := strconv.Atoi(string(number))
	isBound := isParameter && err == nil && nth(values.Parameters, n) != nil
	if isBound && strings.Contains(statement, Key) {
		parse.Query = withKey(statement, []byte("$1"))
		parse.ParameterOIDs = nth(client.ParameterOIDs, n)
		bind.Parameters = nth(values.Parameters, n)
		bind.ParameterFormatCodes = nth(values.ParameterFormatCodes, min(n, len(values.ParameterFormatCodes))) // a single code is for all
	}
	closePortal := &pgproto3.Close{ObjectType: 'P', Name: aheadName}
	return p.sendOwn(closeStatement(aheadName), parse, bind, &pgproto3.Execute{Portal: aheadName}, closePortal, closeStatement(aheadName))
}

// nth returns a list with only the nth item, counted from 1. It returns nil if there is no such item.
func nth[T any](all []T, n int) []T {
	if n < 1 || n > len(all) {
		return nil
	}
	return all[n-1 : n]
}

func (p *postgres) execute(frame []byte) []byte {
	e := p.bound
	p.bound = edit{}
	frame = p.send(frame, postgresRequest{edit: e})
	if e.text == nil {
		return frame
	}
	return slices.Concat(frame, p.sendOwn(closeStatement(changedName)))
}

func (p *postgres) interject(statements []string, replied chan struct{}) {
	p.interjections = append(p.interjections, interjection{strings.Join(statements, "; "), replied})
}

func (p *postgres) queued() (out []byte) {
	if p.inBatch {
		return nil
	}
	for _, i := range p.interjections {
		query := encode(&pgproto3.Query{String: i.sql})
		out = append(out, p.send(query, postgresRequest{isOwn: true, replied: i.replied})...)
	}
	p.interjections = nil
	return out
}

func (p *postgres) isAtRest() bool { return len(p.awaited) == 0 && p.interjections == nil }

func (p *postgres) reply(frame []byte) []byte {
	kind := frame[0]
	if kind == 'G' || kind == 'W' { // the server ignores a Sync during a COPY
		p.isLost = true
	}
	isUnasked := kind == 'A' || kind == 'S'
	if isUnasked || len(p.awaited) == 0 {
		return frame
	}
	r := p.awaited[0]
	if kind == 'E' && !r.endsWithReady() { // the client must see even an error of the patcher's frames, because its own get no answer
		p.skipBatch()
		return frame
	}
	if strings.IndexByte(lastReplies[r.kind], kind) >= 0 {
		p.awaited = slices.Delete(p.awaited, 0, 1)
		if r.replied != nil {
			close(r.replied)
		}
	}
	if r.isOwn {
		return nil
	}
	return p.disguise(frame, r)
}

// skipBatch forgets the frames that the server skips after an error.
func (p *postgres) skipBatch() {
	sync := slices.IndexFunc(p.awaited, func(r postgresRequest) bool { return r.kind == 'S' })
	p.skips = sync < 0
	if p.skips {
		sync = len(p.awaited)
	}
	p.awaited = slices.Delete(p.awaited, 0, sync)
}

// disguise returns what the client gets for a frame that answers its request r.
func (p *postgres) disguise(frame []byte, r postgresRequest) []byte {
	kind := frame[0]
	switch {
	case kind == 'Z' && r.seemsIdle:
		return encode(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	case kind == 'Z' && len(p.awaited) == 0 && !p.begun.hasTransaction:
		p.clientOpen = !bytes.HasSuffix(frame, []byte("I"))
	case kind == 'C' && r.edit.tag != "":
		return encode(&pgproto3.CommandComplete{CommandTag: []byte(r.edit.tag)})
	case kind == 'C' && r.edit.needsRow && bytes.HasSuffix(frame, []byte(" 0\x00")):
		return encode(&pgproto3.ErrorResponse{Severity: "ERROR", SeverityUnlocalized: "ERROR", Code: "P0001", Message: noRowChanged})
	}
	return frame
}
