package provider

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
)

// policy says how a provider treats a repeated idempotency key. A repeat that is not refused gets the first answer.
type policy struct {
	refusesChange  bool // a repeat with other parameters gets 400
	refusesOverlap bool // a repeat gets 409 while the first call is in progress
	byContent      bool // the parameters identify the call, and the header only turns deduplication on
	keepsError     bool // a repeat of a call that got 500 gets 500 too
}

var (
	strict  = policy{refusesChange: true, refusesOverlap: true}
	replays = policy{refusesOverlap: true}
	drops   = policy{}
)

// keyHeaders has the headers that carry a key, in their canonical form.
var keyHeaders = map[string]policy{
	"Idempotency-Key":                     strict,  // the IETF draft, Adyen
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
	"MessageDeduplicationId": drops,   // SQS and SNS

	// The batches of SQS and SNS.
	"Entries[N].MessageDeduplicationId":                          drops,
	"SendMessageBatchRequestEntry.N.MessageDeduplicationId":      drops,
	"PublishBatchRequestEntries.member.N.MessageDeduplicationId": drops,
}

var (
	// These patterns recognize unlisted headers, such as Cko-Idempotency-Key.
	// An unlisted field with such a name does not count as a key, because it may be the user's data.
	likeIdempotency = regexp.MustCompile(`(?i)idempoten`)
	likeKey         = regexp.MustCompile(`(?i)idempoten|paypal-request-id|repeatability-request-id|deduplication`)

	index = regexp.MustCompile(`\d+`)
)

// takeKey sets c.key and c.policy from the fields and from header, and removes the key from the fields.
// Several keys are joined into one, and the last of them decides the policy.
func (c *call) takeKey(header http.Header) {
	add := func(name, key string, p policy) {
		if key != "" {
			c.key += key + "\n"
			c.policy = p
			c.assumedKey = name
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.fields)) {
		if p, known := keyFields[index.ReplaceAllString(name, "N")]; known {
			add(name, c.fields[name], p)
			delete(c.fields, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(header)) {
		p, known := keyHeaders[name]
		switch {
		case known:
			add(name, header.Get(name), p)
		case likeIdempotency.MatchString(name):
			add(name, header.Get(name), strict)
		case likeKey.MatchString(name):
			add(name, header.Get(name), drops)
		}
	}
}

// falseKey returns a field that looks like an idempotency key but is none, such as metadata[idempotency_key].
// It returns "" if there is no such field, or if the call is deduplicated anyway.
func (c call) falseKey() string {
	names := slices.Sorted(maps.Keys(c.fields))
	if i := slices.IndexFunc(names, likeKey.MatchString); i >= 0 && c.identity() == "" {
		return names[i]
	}
	return ""
}
