package zookeeper

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"path"
	"strings"

	"github.com/lockcheck/lockcheck/internal/servers"
)

// Operations and errors of ZooKeeper's protocol.
const (
	opDelete      = 2
	opGetChildren = 8
	opClose       = -11

	noNode = -101
)

// Mentions implements servers.Eraser. An entry is a node without children.
func (z *zookeeper) Mentions(ctx context.Context, text string) (names []string, err error) {
	err = z.withSession(ctx, func(s session) error {
		for nodes := []string{"/"}; len(nodes) > 0; nodes = nodes[1:] {
			children, err := s.children(nodes[0])
			if err != nil {
				return err
			}
			if len(children) == 0 && strings.Contains(nodes[0], text) {
				names = append(names, nodes[0])
			}
			nodes = append(nodes, children...)
		}
		return nil
	})
	return names, err
}

// Erase implements servers.Eraser. The session that has made the node stays.
func (z *zookeeper) Erase(ctx context.Context, name, _ string) error {
	return z.withSession(ctx, func(s session) error {
		const anyVersion = -1
		_, err := s.ask(opDelete, appendInt(appendString(nil, name), anyVersion))
		return err
	})
}

// session is a connection to a server. It does not use go-zookeeper, because the tests of users link this package
// and choose their own version of that library.
type session struct{ net.Conn }

// withSession calls f with a new session, which ends with ctx.
func (z *zookeeper) withSession(ctx context.Context, f func(session) error) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", servers.Address(z.client))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	s := session{conn}
	const timeoutMillis = 10_000
	connect := appendInt(make([]byte, 4+8), timeoutMillis)          // after the version and the last zxid
	connect = appendString(append(connect, make([]byte, 8)...), "") // no earlier session, and no password
	if _, err := s.exchange(connect); err != nil {
		return err
	}
	err = f(s)
	_, _ = s.ask(opClose, nil) // otherwise the session times out
	return err
}

var errShortReply = errors.New("ZooKeeper's reply is too short")

// children returns the paths of a node's children. A node that is gone has none.
func (s session) children(node string) (paths []string, err error) {
	const noWatch = 0
	reply, err := s.ask(opGetChildren, append(appendString(nil, node), noWatch))
	for rest := reply[min(4, len(reply)):]; len(rest) >= 4; { // the list begins with its length
		end := 4 + int(binary.BigEndian.Uint32(rest))
		if end > len(rest) {
			return nil, errShortReply
		}
		paths = append(paths, path.Join(node, string(rest[4:end])))
		rest = rest[end:]
	}
	return paths, err
}

// ask returns the body of the reply to a request, or nil if the request's node does not exist.
func (s session) ask(op int32, body []byte) ([]byte, error) {
	const xid, header = 1, 4 + 8 + 4 // a reply begins with the xid, a zxid and an error
	reply, err := s.exchange(append(appendInt(appendInt(nil, xid), op), body...))
	if err != nil {
		return nil, err
	}
	if len(reply) < header {
		return nil, errShortReply
	}
	if code := int32(binary.BigEndian.Uint32(reply[header-4:])); code != 0 && code != noNode {
		return nil, fmt.Errorf("ZooKeeper answers with the error %d", code)
	}
	return reply[header:], nil
}

// exchange sends a frame, and returns the next one from the server.
func (s session) exchange(frame []byte) ([]byte, error) {
	if _, err := s.Write(appendString(nil, string(frame))); err != nil {
		return nil, err
	}
	var size uint32
	if err := binary.Read(s, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	reply := make([]byte, size)
	_, err := io.ReadFull(s, reply)
	return reply, err
}

func appendInt(b []byte, n int32) []byte { return binary.BigEndian.AppendUint32(b, uint32(n)) }

func appendString(b []byte, s string) []byte { return append(appendInt(b, int32(len(s))), s...) }
