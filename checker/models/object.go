package models

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/lockcheck/lockcheck/history"
)

// objectInput is an operation on an object.
type objectInput struct {
	kind history.Kind
	// find is the value that a register must hold before the operation. leave is the value
	// that it holds afterwards. Both are JSON texts, or plain text for the model kv. An empty
	// find allows any value, and an empty leave changes nothing.
	find, leave string
	dirty       bool          // only failed writes had tried to write the value found, so it cannot be the initial value
	number      int64         // added to a counter or read from it
	steps       []transaction // on several registers
}

// transaction is one step of a transaction, on one register.
type transaction struct{ key, find, leave string }

// object translates the operations on an object, or says why it cannot. Failed
// operations did not happen. A failed compare and set proves nothing, because its reason
// is unknown.
func (p part) object() (q problem, why string) {
	q.step = stepRegister
	q.begin = p.o.Initial
	switch {
	case p.m.Name == Counter:
		q.step = stepCounter
		q.begin = int64(0)
	case p.m.Name == KV:
		q.step = stepKV
		q.begin = ""
	case p.m.Name == Multi:
		q.step = stepMulti
		q.begin = "{}"
	case p.inside:
		q.begin = ""
	}
	inputs := make([]*objectInput, len(p.ops))
	found := map[string]bool{}
	left := map[string]bool{}
	refused := map[string]int64{} // by value: first call of a failed write
	for i := range p.ops {
		op := &p.ops[i]
		text := p.text(&p.ops[i])
		if _, again := refused[text]; op.Outcome == history.Failed && op.Kind == history.KindWrite && !again {
			refused[text] = op.Call
		}
		blindRead := op.Kind == history.KindRead && (op.Outcome != history.Done || p.notKnown(op))
		if op.Outcome == history.Failed || blindRead {
			continue
		}
		in := &objectInput{kind: op.Kind}
		if !in.parse(p.m, text, op.Outcome == history.Unknown) {
			return q, fmt.Sprintf("the operation at index %d has a value that a %s cannot have: %s", op.Index, p.m, text)
		}
		inputs[i] = in
		found[in.find] = true
		left[in.leave] = true
	}
	for i, in := range inputs {
		op := &p.ops[i]
		if in == nil {
			continue
		}
		if op.Outcome == history.Unknown && p.m.Register() && !found[in.leave] {
			continue // if nobody read it later, the write may not have happened
		}
		call, tried := refused[in.find]
		onlyFailed := tried && call <= op.Ret && !left[in.find]
		in.dirty = onlyFailed && !p.inside
		q.add(i, op, in)
	}
	return q, ""
}

// notKnown reports whether a read did not return what the register holds. In Knossos'
// histories, such a read returns nil if the register has a known initial value other
// than nil.
func (p part) notKnown(op *history.Op) bool {
	readsNull := op.Kind == history.KindRead && p.text(op) == "null"
	beginsWithValue := p.o.Initial != "" && p.o.Initial != "null"
	return readsNull && beginsWithValue && p.h.Format != history.FormatJSONL
}

// parse reads the value of an operation and reports whether it suits the model. If the
// outcome of a transaction is unknown, so are the values that it read.
func (in *objectInput) parse(m Model, text string, unknown bool) bool {
	var err error
	switch {
	case m.Name == Counter && in.kind == history.KindAdd && text == "null":
		in.number = 1
	case m.Name == Counter:
		in.number, err = strconv.ParseInt(text, 10, 64)
	case m.Name == KV:
		if json.Unmarshal([]byte(text), &in.find) != nil { // for example a number
			in.find = text
		}
		in.leave = in.find
	case in.kind == history.KindTxn:
		var steps [][3]json.RawMessage
		err = json.Unmarshal([]byte(text), &steps)
		for _, s := range steps {
			what := string(s[0])
			key := string(s[1])
			value := string(s[2])
			switch {
			case what == `"w"` || what == `"write"`:
				in.steps = append(in.steps, transaction{key: key, leave: value})
			case what != `"r"` && what != `"read"`:
				return false
			case !unknown:
				in.steps = append(in.steps, transaction{key: key, find: value})
			}
		}
	case in.kind == history.KindCAS:
		var pair [2]json.RawMessage
		err = json.Unmarshal([]byte(text), &pair)
		in.find = string(pair[0])
		in.leave = string(pair[1])
		if in.leave == "" {
			return false
		}
	case in.kind == history.KindRead:
		in.find = text
	default: // a write, or an element of a collection
		in.leave = text
	}
	return err == nil
}

// exchange applies an operation to a register that holds the value held. It reports
// whether the operation is possible, and returns the new value. An empty value is not
// known yet. See objectInput for find and leave.
func exchange(held, find, leave string) (bool, string) {
	if find != "" && held != "" && held != find {
		return false, held
	}
	if leave == "" {
		leave = find
	}
	return true, leave
}

func stepRegister(state, input any) (bool, any) {
	in := input.(*objectInput)
	possible, next := exchange(state.(string), in.find, in.leave)
	return possible && (state != "" || !in.dirty), next
}

// stepMulti is the step function of several registers. The state is a JSON object of the
// registers whose value is known.
func stepMulti(state, input any) (bool, any) {
	registers := map[string]string{}
	_ = json.Unmarshal([]byte(state.(string)), &registers)
	for _, t := range input.(*objectInput).steps {
		possible, next := exchange(registers[t.key], t.find, t.leave)
		if !possible {
			return false, state
		}
		registers[t.key] = next
	}
	next, _ := json.Marshal(registers)
	return true, string(next)
}

func stepKV(state, input any) (bool, any) {
	held := state.(string)
	in := input.(*objectInput)
	switch in.kind {
	case history.KindRead:
		return held == in.find, state
	case history.KindAppend:
		return true, held + in.leave
	}
	return true, in.leave
}

func stepCounter(state, input any) (bool, any) {
	n := state.(int64)
	in := input.(*objectInput)
	if in.kind == history.KindRead {
		return n == in.number, n
	}
	return true, n + in.number
}
