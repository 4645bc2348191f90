package zookeeper

import "github.com/lockcheck/lockcheck/internal/wire/protocol/scan"

// Sizes of fields, in bytes.
const (
	boolSize = 1
	intSize  = 4
	longSize = 8
)

// record reads fields in ZooKeeper's encoding, Jute. A field that is cut off yields nothing or zero, as do all later
// fields, so that a wrong length cannot turn the rest of a message into a path.
type record struct {
	rest  []byte
	short bool // a field was cut off
}

func (r *record) next(size int) []byte {
	if size > len(r.rest) {
		*r = record{short: true}
		return nil
	}
	field := r.rest[:size]
	r.rest = r.rest[size:]
	return field
}

func (r *record) int() int { return int(int32(scan.BigEndian(r.next(intSize)))) }

func (r *record) bool() bool { return scan.BigEndian(r.next(boolSize)) != 0 }

// buffer reads a string or an array of bytes. The length of null is -1.
func (r *record) buffer() []byte { return r.next(max(0, r.int())) }

func (r *record) skipACLs() {
	for n := r.int(); n > 0 && !r.short; n-- {
		r.next(intSize) // permissions
		r.buffer()      // scheme
		r.buffer()      // id
	}
}

// multiHeader reads what precedes each part of a multi and of its reply. more is false after the last part.
func (r *record) multiHeader() (op opcode, more bool) {
	op = opcode(r.int())
	done := r.bool()
	r.next(intSize) // the error, which a failed part repeats
	return op, !done && !r.short
}
