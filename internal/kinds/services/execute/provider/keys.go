package provider

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
)

// policy says what a provider does with a key that comes again. A repeat that it does not refuse gets the first answer.
type policy struct {
	refusesChange  bool // with other parameters
	refusesOverlap bool // while the first call is in progress
	byContent      bool // the key only turns the check on, and the parameters identify the call
}

var (
	strict  = policy{refusesChange: true, refusesOverlap: true}
	replays = policy{refusesOverlap: true}
	drops   = policy{}
)

// keyHeaders has the headers that carry a key, in their canonical form.
var keyHeaders = map[string]policy{
	"Idempotency-Key":                     strict,  // the IETF draft, Stripe, Adyen
	"Paypal-Request-Id":                   replays, // PayPal
	"Repeatability-Request-Id":            replays, // OASIS, Azure
	"X-Qonto-Idempotency-Key":             replays,
	"Upstash-Deduplication-Id":            drops,
	"Upstash-Content-Based-Deduplication": {byContent: true},
}

// keyFields has the fields that carry a key, with N for the index in a batch.
var keyFields = map[string]policy{
	"idempotency_key":        strict,  // Square
	"idempotencyKey":         replays, // Circle
	"IdempotencyToken":       drops,   // AWS
	"MessageDeduplicationId": drops,   // SQS and SNS, and so are the batches

	"Entries[N].MessageDeduplicationId":                          drops,
	"SendMessageBatchRequestEntry.N.MessageDeduplicationId":      drops,
	"PublishBatchRequestEntries.member.N.MessageDeduplicationId": drops,
}

var (
	// Many providers put their own name into the header. A header has no other reason for such a name, but a field may be the user's data.
	likeIdempotency = regexp.MustCompile(`(?i)idempoten`)
	likeKey         = regexp.MustCompile(`(?i)idempoten|paypal-request-id|repeatability-request-id|deduplication`)

	index = regexp.MustCompile(`\d+`)
)

// takeKey sets the key and its policy, and removes the key from the fields. Several keys count as one.
func (c *call) takeKey(header http.Header) {
	add := func(key string, p policy) {
		if key != "" {
			c.key, c.policy = c.key+key+"\n", p
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.fields)) {
		if p, known := keyFields[index.ReplaceAllString(name, "N")]; known {
			add(c.fields[name], p)
			delete(c.fields, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		switch p, known := keyHeaders[name]; {
		case known:
			add(header.Get(name), p)
		case likeIdempotency.MatchString(name):
			add(header.Get(name), strict)
		case likeKey.MatchString(name):
			add(header.Get(name), drops)
		}
	}
}

// falseKey returns a field that is only named like a key, if nothing else makes the call count once. Otherwise it returns "".
func (c call) falseKey() string {
	names := slices.Sorted(maps.Keys(c.fields))
	if i := slices.IndexFunc(names, likeKey.MatchString); i >= 0 && c.identity() == "" {
		return names[i]
	}
	return ""
}
