package protocol

import (
	"bytes"
	"regexp"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/scan"
)

// Rejection matches what a server answers to a request after Spoil.
var Rejection = regexp.MustCompile(`syntax error|SQL syntax|\b42601\b|Unknown prepared statement|unknown command|\b400\b.*Bad Request`)

// Spoil overwrites a part of the request with which data begins, so that the server rejects it and keeps the connection.
// name is the result of [Decoder.Protocol]. Spoil reports false, and changes nothing, if it cannot do that.
func Spoil(name string, data []byte) bool {
	switch name {
	case "PostgreSQL":
		return spoilPostgres(data)
	case "MySQL":
		return spoilMySQL(data)
	case "RESP":
		return spoilAt(commandName, data, 'x')
	case "HTTP":
		return spoilAt(pathStart, data, '%')
	}
	return false
}

var commandName, pathStart = regexp.MustCompile(`^\*\d+\r\n\$\d+\r\n(\w+)`), regexp.MustCompile(`^[A-Z]+ (/)\S* HTTP/1`)

func spoilAt(name *regexp.Regexp, data []byte, filler byte) bool {
	at := name.FindSubmatchIndex(data)
	if at != nil {
		copy(data[at[2]:at[3]], bytes.Repeat([]byte{filler}, at[3]-at[2]))
	}
	return at != nil
}

// garble replaces a statement with a word that tells the reader of a log where the error comes from.
func garble(sql []byte) {
	copy(sql, append([]byte("lockcheck_lets_this_fail"), bytes.Repeat([]byte{' '}, len(sql))...))
}

// spoilPostgres garbles a simple query. In the extended protocol the statement may have been prepared long ago,
// so it turns the last Execute of the batch into the Parse of a garbled statement.
func spoilPostgres(data []byte) bool {
	const head = 5
	var execute []byte
	for len(data) >= head && bytes.IndexByte([]byte("QPBDEC"), data[0]) >= 0 {
		size := 1 + scan.BigEndian(data[1:head])
		if size <= head || size > len(data) {
			break
		}
		if data[0] == 'Q' {
			garble(data[head : size-1])
			return true
		} else if data[0] == 'E' && size >= 2*head {
			execute = data[:size]
		}
		data = data[size:]
	}
	if execute != nil { // an empty name, the statement with its end, and no parameters
		clear(execute[head:])
		execute[0] = 'P'
		garble(execute[head+1 : len(execute)-3])
	}
	return execute != nil
}

// spoilMySQL garbles a query, or lets an execution name a statement that does not exist.
func spoilMySQL(data []byte) bool {
	const head, query, execute, unknownID = 5, 0x03, 0x17, "\xfe\xff\xff\x7f"
	if len(data) < head+len(unknownID) || data[3] != 0 {
		return false
	}
	fields := scan.Fields(data)
	end := min(len(data), head-1+fields.LittleEndian(3))
	switch {
	case data[4] == query && data[head] == 0 && end > head+2: // two counts of attributes come first
		garble(data[head+2 : end])
	case data[4] == query && data[head] > '\b' && end > head:
		garble(data[head:end])
	case data[4] == execute:
		copy(data[head:], unknownID)
	default:
		return false
	}
	return true
}
