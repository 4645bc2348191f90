package checker

import (
	"cmp"
	"fmt"

	"github.com/lockcheck/lockcheck/internal/check/find"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// fenceVerdict returns the verdict on the property Fence.
func (r *results) fenceVerdict() Property {
	if r.Permits() > 1 {
		return needsOneHolder(Fence, r.options, r.Kind)
	}
	p := Property{Name: Fence, Convention: r.options.convention(Fence, "4")}
	k, first, count := r.earliest(spec.StaleWrite)
	p.Count = count
	recorded := len(r.Applied) > 0
	switch {
	case first != nil && recorded:
		k.describeStaleWrite(first).describe(&p)
	case first != nil:
		k.describeSeenStaleWrite(first).describe(&p)
	case !recorded && r.tested.Writes == 0:
		p.decide(NotApplicable, "the history has no resource events and no writes with tokens")
	case !recorded:
		p.decide(Held, fmt.Sprintf("as far as the clients saw, none of %s was accepted after a write with a higher token; the resource's own record is missing",
			plural(r.tested.Writes, "write", "writes")))
	case r.tested.Accepted == 0:
		p.decide(NotApplicable, "the resource accepted no write")
	case r.tested.Traced == 0:
		p.decide(Unknown, "no accepted write can be traced to a grant: the resource events contain neither a token nor a client that was granted the lock")
	default:
		p.decide(Held, fmt.Sprintf("none of %s came after a write of a newer grant", plural(r.tested.Traced, "accepted write", "accepted writes")))
		p.Story = r.preventedWrite()
	}
	return p
}

// preventedWrite tells of a stale write that the resource has rejected, if there is one.
func (r *results) preventedWrite() string {
	for _, k := range r.locks {
		if k.Prevented == nil {
			continue
		}
		newer := &k.Applied[k.Prevented.Newer]
		stale := &k.Applied[k.Prevented.Stale]
		story := k.writer(k.Prevented.Stale) + "'s late write was rejected"
		if stale.HasToken && newer.HasToken {
			story += fmt.Sprintf(", because its token (%d) is older than %s's (%d)", stale.Token, k.writer(k.Prevented.Newer), newer.Token)
		}
		return story
	}
	return ""
}

func (k *lock) describeStaleWrite(w *find.Violation) *violation {
	newer := &k.Applied[w.Newer]
	stale := &k.Applied[w.Stale]
	why := fmt.Sprintf("the resource accepted a write by %s at %s, %s after it had accepted one by %s, whose grant of %s is newer",
		k.writer(w.Stale), formatMillis(stale.Time), formatMillis(stale.Time-newer.Time), k.writer(w.Newer), k.name())
	switch {
	case !stale.HasToken:
		why += "; the write carried no token, so the resource could not tell that it was late"
	case newer.HasToken && stale.Token < newer.Token:
		why += fmt.Sprintf(" (token %d after token %d)", stale.Token, newer.Token)
	}
	writes := []int64{int64(newer.Index), int64(stale.Index)}
	return &violation{
		time: w.From, blame: blame{StaleWrite, Resource}, why: why,
		story:   fmt.Sprintf("%s's late write replaced %s's", k.writer(w.Stale), k.writer(w.Newer)),
		witness: k.witness(why, k.describeAll(w.Hold, w.Rival), writes, k.grantEvents(w.Hold), k.grantEvents(w.Rival)),
	}
}

// describeSeenStaleWrite is describeStaleWrite for a history without the resource's own record.
func (k *lock) describeSeenStaleWrite(w *find.Violation) *violation {
	newer := k.Op(w.Newer)
	stale := k.Op(w.Stale)
	why := fmt.Sprintf("a write by %s with token %d, invoked at %s, was accepted after one by %s with token %d had been confirmed at %s",
		k.caller(stale), stale.Token, formatMillis(stale.Call), k.caller(newer), newer.Token, formatMillis(newer.Ret))
	return &violation{
		time: w.From, blame: blame{StaleWrite, Resource}, why: why,
		story:   fmt.Sprintf("%s's late write replaced %s's", k.caller(stale), k.caller(newer)),
		witness: k.witness(why, nil, operationEvents(newer), operationEvents(stale)),
	}
}

// writer names the client of the request at a position in History.Applied.
func (k *lock) writer(request int32) string {
	client, _ := k.Sender(&k.Applied[request])
	return cmp.Or(k.Processes[client], "an unnamed client")
}
