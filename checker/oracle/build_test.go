package oracle

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lockcheck/lockcheck/history"
)

// Build returns the history of the given events, which must be sound. It does the
// same as history.Decode, but without text and many times faster.
func Build(events []history.Event) *history.History {
	h := &history.History{
		Errors: []string{""},
		Terms:  []history.Term{{}},
		Events: int64(len(events)),
		Format: history.FormatJSONL,
		Ops:    make([]history.Op, 0, len(events)/2+1),
	}
	var open [16]int32 // by process: 1 + index of the open operation
	for _, e := range events {
		index := int32(e.Index)
		process := number(&h.Processes, e.Process)
		if e.Process == history.Nemesis || e.Process == history.Harness {
			h.Other = append(h.Other, e)
			continue
		}
		key := number(&h.Keys, e.Key)
		value := int32(-1)
		if e.Value != nil {
			value = number(&h.Values, string(e.Value))
		}
		switch {
		case e.Process == history.Resource:
			op := int32(-1)
			if e.Op != nil {
				op = int32(*e.Op)
			}
			h.Applied = append(h.Applied, history.Applied{
				Time: e.Time, Token: tokenOf(e), HasToken: e.Token != nil,
				Client: number(&h.Processes, e.Client), Key: key, Op: op, Index: index,
				Value: value, Kind: history.KindWrite, Accepted: e.Type == history.OK,
			})
		case e.F == history.Lost:
			h.Notices = append(h.Notices, history.Notice{Time: e.Time, Process: process, Key: key, Index: index})
		case e.Type == history.Invoke:
			h.Ops = append(h.Ops, history.Op{
				Call: e.Time, Ret: history.Never, Token: tokenOf(e), HasToken: e.Token != nil,
				Process: process, Key: key, Index: index, RetIndex: -1, Value: value, Kind: kinds[e.F],
			})
			open[process] = int32(len(h.Ops))
		default:
			complete(h, &h.Ops[open[process]-1], e, value)
		}
	}
	return h
}

var kinds = map[string]history.Kind{
	history.Acquire: history.KindAcquire,
	history.Renew:   history.KindRenew,
	history.Release: history.KindRelease,
	history.Check:   history.KindCheck,
	history.Write:   history.KindWrite,
}

func complete(h *history.History, op *history.Op, e history.Event, value int32) {
	op.RetIndex = int32(e.Index)
	op.Error = number(&h.Errors, e.Error)
	if e.Token != nil {
		op.Token, op.HasToken = *e.Token, true
	}
	if e.Type == history.Info {
		return
	}
	op.Ret, op.Outcome = e.Time, history.Failed
	if e.Type == history.OK {
		op.Outcome = history.Done
		if value >= 0 {
			op.Value = value
		}
		op.Term = number(&h.Terms, history.Term{TTL: e.TTL, Until: e.Until})
	}
}

// number returns the index of v in all. It adds v if it is missing.
func number[T comparable](all *[]T, v T) int32 {
	if i := slices.Index(*all, v); i >= 0 {
		return int32(i)
	}
	*all = append(*all, v)
	return int32(len(*all) - 1)
}

func tokenOf(e history.Event) int64 {
	if e.Token == nil {
		return 0
	}
	return *e.Token
}

// Renumber gives the events new indexes. Resource events get the new index of the
// write that caused them, or none if that write is missing.
func Renumber(events []history.Event) []history.Event {
	moved := map[int64]int64{}
	result := slices.Clone(events)
	for i := range result {
		e := &result[i]
		moved[e.Index] = int64(i)
		e.Index = int64(i)
		if e.Op != nil {
			if op, found := moved[*e.Op]; found {
				e.Op = &op
			} else {
				e.Op = nil
			}
		}
	}
	return result
}

// Lines prints events for people, with times in milliseconds.
func Lines(events []history.Event) string {
	var b strings.Builder
	ms := func(ns int64) string { return fmt.Sprintf("%.6f", float64(ns)/float64(time.Millisecond)) }
	for _, e := range events {
		fmt.Fprintf(&b, "%4d %13s ms  %-8s %-7s %-7s %s", e.Index, ms(e.Time), e.Process, e.F, e.Type, e.Key)
		if e.Token != nil {
			fmt.Fprintf(&b, " token=%d", *e.Token)
		}
		if e.TTL > 0 {
			fmt.Fprintf(&b, " lease=%sms", ms(e.TTL))
		}
		if e.Until > 0 {
			fmt.Fprintf(&b, " until=%sms", ms(e.Until))
		}
		if e.Client != "" {
			fmt.Fprintf(&b, " of %s", e.Client)
		}
		if e.Op != nil {
			fmt.Fprintf(&b, " op=%d", *e.Op)
		}
		fmt.Fprintf(&b, " %s %s\n", e.Value, e.Error)
	}
	return b.String()
}
