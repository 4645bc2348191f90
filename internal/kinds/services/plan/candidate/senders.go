package candidate

import (
	"slices"

	"github.com/lockcheck/lockcheck/internal/config/request"
	"github.com/lockcheck/lockcheck/internal/kinds/services/learn/routes"
)

// senders knows who has sent the recorded requests.
type senders struct {
	requests []*routes.Request
	bySender map[string][]*routes.Request // in the order of the recording
}

func newSenders(requests []*routes.Request) senders {
	s := senders{requests: requests, bySender: map[string][]*routes.Request{}}
	for _, r := range requests {
		sender := r.Sender()
		s.bySender[sender] = append(s.bySender[sender], r)
	}
	return s
}

// sendAs returns message with the credentials of sender.
func (s senders) sendAs(message request.Recorded, sender *routes.Request) request.Recorded {
	const mostSearched = 20
	others := []request.Recorded{sender.Recorded}
	own := s.bySender[sender.Sender()]
	for _, r := range own[:min(len(own), mostSearched)] {
		others = append(others, r.Recorded)
	}
	return message.SentBy(others...)
}

// nearest returns r if it has credentials, and otherwise the latest earlier request that has some, or nil.
func (s senders) nearest(r *routes.Request) *routes.Request {
	for _, earlier := range slices.Backward(s.requests[:r.Index+1]) {
		if earlier.Sender() != "" {
			return earlier
		}
	}
	return nil
}

// isKnownAt reports whether the credentials of r were in use by the time of other.
func (s senders) isKnownAt(r, other *routes.Request) bool {
	return s.bySender[r.Sender()][0].Index <= other.Index
}

// before returns the recent requests of the client that has sent r, the latest first.
func (s senders) before(r *routes.Request) (own []*routes.Request) {
	next := r
	for _, earlier := range slices.Backward(s.requests[max(0, r.Index-mostDistance):r.Index]) {
		if earlier.Precedes(next.Recorded, earlier.Answer.Cookies) {
			own = append(own, earlier)
			next = earlier
		}
	}
	return own
}

// after returns the next requests of the client that has sent r.
func (s senders) after(r *routes.Request) (own []*routes.Request) {
	latest := r
	for _, later := range s.requests[r.Index+1 : min(len(s.requests), r.Index+1+mostDistance)] {
		if latest.Precedes(later.Recorded, latest.Answer.Cookies) {
			own = append(own, later)
			latest = later
		}
	}
	return own
}

// otherClient returns a request of a client like the sender of r, or nil. Two clients are alike if the service has
// accepted the same route from both. It prefers the route of r, and then the latest request before r.
func (s senders) otherClient(r *routes.Request) *routes.Request {
	if r.Sender() == "" {
		return nil
	}
	isOwn := map[string]bool{"": true}
	ownRoutes := map[string]bool{}
	for _, own := range slices.Concat(s.before(r), s.after(r), s.bySender[r.Sender()]) {
		isOwn[own.Sender()] = true
		ownRoutes[own.Route] = own.Operation != nil
	}
	earlier := slices.Clone(s.requests[:r.Index])
	slices.Reverse(earlier)
	for _, others := range [][]*routes.Request{earlier, s.requests[r.Index:]} {
		for _, routesOfClient := range []map[string]bool{{r.Route: true}, ownRoutes} {
			isAlike := func(other *routes.Request) bool {
				wasAccepted := other.Operation != nil && !other.Operation.Refused()
				return routesOfClient[other.Route] && wasAccepted && !isOwn[other.Sender()]
			}
			if i := slices.IndexFunc(others, isAlike); i >= 0 {
				return others[i]
			}
		}
	}
	return nil
}
