package provider

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// stripeHeader is the only place in which Stripe takes an idempotency key.
const stripeHeader = "Idempotency-Key"

// stripePath matches the endpoints with which Stripe moves money.
var stripePath = regexp.MustCompile(
	`^/v1/(?:charges|payment_intents|refunds|transfers|payouts|invoices|invoiceitems|subscriptions|checkout/sessions)(?:/|$)`)

// goesToStripe reports whether r has Stripe's host, comes from a library of Stripe, or sends a form to one of its endpoints.
func goesToStripe(r *http.Request, body []byte) bool {
	called := url.URL{Host: r.Host}
	hasHost := strings.HasSuffix(called.Hostname(), ".stripe.com")
	hasLibrary := r.Header.Get("Stripe-Version") != "" || strings.HasPrefix(r.UserAgent(), "Stripe/")
	isForm := strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
	isForm = isForm && !json.Valid(body) // some clients give any body that type
	hasEndpoint := isForm && stripePath.MatchString(r.URL.Path)
	return hasHost || hasLibrary || hasEndpoint
}

// takeStripeKey is takeKey for a call to Stripe. Only version 1 of that API stores errors.
func (c *call) takeStripeKey(r *http.Request) {
	c.key = r.Header.Get(stripeHeader)
	if c.key != "" {
		c.policy = strict
		c.keepsError = r.Method == http.MethodPost && strings.Contains(r.URL.Path, "/v1/")
		return
	}
	for name := range r.Header {
		if likeKey.MatchString(name) {
			c.ignoredKey = max(c.ignoredKey, name)
		}
	}
}
