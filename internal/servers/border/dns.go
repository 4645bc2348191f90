package border

import (
	"encoding/binary"
	"io"
	"math"
	"net"
	"slices"
	"time"
)

// serveNames answers queries at an address, over UDP and TCP, until the process ends. It asks the server at upstream.
func (b *Border) serveNames(address, upstream string) error {
	packets, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	streams, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	go func() {
		buffer := make([]byte, math.MaxUint16)
		for n, client, err := packets.ReadFrom(buffer); err == nil; n, client, err = packets.ReadFrom(buffer) {
			go func(query []byte) {
				if answer := b.resolve(query, asker("udp", upstream)); answer != nil {
					_, _ = packets.WriteTo(answer, client) // the client asks again
				}
			}(slices.Clone(buffer[:n]))
		}
	}()
	go func() {
		for client, err := streams.Accept(); err == nil; client, err = streams.Accept() {
			go func() {
				defer client.Close()
				for query := receive(client); query != nil; query = receive(client) {
					send(client, b.resolve(query, asker("tcp", upstream)))
				}
			}()
		}
	}()
	return nil
}

// asker returns a function that gets the answer to a query from a server, or nil.
func asker(network, server string) func([]byte) []byte {
	const patience = 10 * time.Second
	return func(query []byte) []byte {
		c, err := net.DialTimeout(network, server, patience)
		if err != nil {
			return nil
		}
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(patience)) // the connection is open
		send(c, query)
		return receive(c)
	}
}

// send writes a message. Over TCP, its length comes first. A failure shows as a missing answer.
func send(c net.Conn, message []byte) {
	if _, isStream := c.(*net.TCPConn); isStream {
		message = append(binary.BigEndian.AppendUint16(nil, uint16(len(message))), message...)
	}
	_, _ = c.Write(message)
}

// receive reads a message, or returns nil.
func receive(c net.Conn) []byte {
	length, least := uint16(math.MaxUint16), 1
	if _, isStream := c.(*net.TCPConn); isStream {
		if binary.Read(c, binary.BigEndian, &length) != nil {
			return nil
		}
		least = int(length)
	}
	message := make([]byte, length)
	n, err := io.ReadAtLeast(c, message, least)
	if err != nil {
		return nil
	}
	return message[:n]
}
