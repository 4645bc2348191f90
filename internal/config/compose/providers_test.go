package compose

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
)

const withProviders = `web: {image: shop, ports: [8000], depends_on: [db], environment: [BANK=http://bank/v1, TAX=https://tax.example.com:9443, SMTP_PORT=2626]} | ` +
	`payments: {image: fake, container_name: pay.local, depends_on: [db]}`

func TestProvidersByTheirNames(t *testing.T) {
	for flags, want := range map[string]string{
		"api API.Stripe.com":     `api.stripe.com outside host, replaced`,
		"api *.example.com:8444": `\*.example.com outside host`,
		"api pay.local":          `payments replaced`,
		"api bank":               `bank outside host`,
		"api paymnets":           `--api: .*"paymnets".*payments.*whole name`,
		"api https://app:hunter2@api.stripe.com/": `--api: expected a host without a scheme`,
		"api api.stripe.com:70000":                `--api: the port must be`,
		"api 192.0.2.1":                           `cannot answer at 192.0.2.1`,
		"mock payments":                           `payments answers the calls`,
		"mock api.stripe.com=https://payments:81": `payments answers the calls.* api.stripe.com outside host`,
		"mock paymnets:80":                        `--api-mock: .*"paymnets".*payments`,
		"mock http://app:hunter2@payments":        `--api-mock: expected a URL without a login`,
		"mock payments web":                       `two mocks would get the same calls`,
	} {
		words := strings.Fields(flags)
		expect(t, withProviders, want, func(c *program.Config) {
			*map[string]*[]string{"api": &c.Replaced, "mock": &c.Mocks}[words[0]] = words[1:]
		})
	}
}

func TestProvidersAnswerOnConfiguredPorts(t *testing.T) {
	p, err := describe(t, withProviders, func(c *program.Config) { c.Replaced = []string{"*.example.com:8444"} })
	if err != nil {
		t.Fatal(err)
	}
	all, mayBeMail := p.ProviderPorts()
	if slices.Sort(all); !slices.Equal(slices.Compact(all), []int{80, 443, 2626, 8443, 8444, 9443}) || !slices.Equal(mayBeMail, []int{2626, 8444}) {
		t.Errorf("got the ports %v, of which %v may be for mail", all, mayBeMail)
	}
}
