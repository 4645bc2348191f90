package h2

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/lockcheck/lockcheck/internal/wire/protocol/fact"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/label"
	"github.com/lockcheck/lockcheck/internal/wire/protocol/stream"
)

// etcdMethods has what the methods of etcd do. Any other method of gRPC may write anything.
var etcdMethods = map[string]fact.Does{
	"KV/Range": fact.Reads, "KV/Put": fact.Writes, "KV/DeleteRange": fact.Writes | fact.Deletes, "KV/Txn": fact.Writes | fact.Guarded,
	"Watch/Watch": fact.Waits | fact.Unknown, "Lease/LeaseGrant": fact.Upkeep | fact.GrantsLease, "Lease/LeaseKeepAlive": fact.Upkeep | fact.RenewsLease,
	"Lease/LeaseRevoke": fact.Upkeep | fact.Unknown, "Lease/LeaseTimeToLive": fact.Upkeep, "Lease/LeaseLeases": fact.Upkeep,
}

// txnOperations has the methods that the fields of a RequestOp stand for.
var txnOperations = map[protowire.Number]string{1: "KV/Range", 2: "KV/Put", 3: "KV/DeleteRange", 4: "KV/Txn"}

// grpcFacts returns the facts of a request. body is its beginning, and whole says whether that is all.
func grpcFacts(method string, body []byte, whole bool) fact.Request {
	f := fact.Request{Does: etcdMethods[method], Form: uint64(label.Hash(0).Add([]byte(method)))}
	if f.Does == 0 {
		f.Does = fact.Writes | fact.Unknown
	} else if addKeys(&f, method, body); !whole {
		f.Does |= fact.Unknown
	}
	return f
}

// addKeys adds the keys in a request to etcd's service KV. A range is its first key with a star.
func addKeys(f *fact.Request, method string, body []byte) {
	const key, rangeEnd, compare, comparedKey = 1, 2, 1, 3
	switch method {
	case "KV/Range", "KV/Put", "KV/DeleteRange":
		name := ""
		for number, value := range fields(body) {
			if number == key {
				name = string(value)
			} else if number == rangeEnd && method != "KV/Put" {
				name, f.Does = name+"*", f.Does|fact.Unknown
			}
		}
		f.Add(name, method != "KV/Range")
	case "KV/Txn":
		for part, message := range fields(body) {
			for number, value := range fields(message) {
				if part != compare {
					addKeys(f, txnOperations[number], value)
				} else if number == comparedKey {
					f.Add(string(value), false)
				}
			}
		}
	}
}

// rangeColumns returns a column for each field of the keys in a RangeResponse, and column 0 for their count.
// It leaves out the header, whose revision changes with a write to any key.
func rangeColumns(response []byte) (columns stream.Columns) {
	const header, keys = 1, 2
	for number, field := range encodedFields(response) {
		if number != header && number != keys {
			columns.Add(0, field)
		}
	}
	for number, key := range fields(response) {
		if number != keys {
			continue
		}
		for column, field := range encodedFields(key) {
			columns.Add(int(column), field)
		}
	}
	return columns
}

// encodedFields yields the fields of a protobuf message with their tags, up to the first that is cut off.
func encodedFields(message []byte) func(func(protowire.Number, []byte) bool) {
	return func(yield func(protowire.Number, []byte) bool) {
		for {
			number, _, size := protowire.ConsumeField(message)
			if size < 0 || !yield(number, message[:size]) {
				return
			}
			message = message[size:]
		}
	}
}

// fields yields the fields of a protobuf message that have bytes or messages, up to the first that is cut off.
func fields(message []byte) func(func(protowire.Number, []byte) bool) {
	return func(yield func(protowire.Number, []byte) bool) {
		for number, field := range encodedFields(message) {
			_, typ, tagSize := protowire.ConsumeTag(field)
			if typ != protowire.BytesType {
				continue
			}
			value, _ := protowire.ConsumeBytes(field[tagSize:])
			if !yield(number, value) {
				return
			}
		}
	}
}
