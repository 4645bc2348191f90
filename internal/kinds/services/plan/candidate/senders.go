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
