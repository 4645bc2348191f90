package secret

import (
	"strings"
	"testing"
)

func TestFieldsAreSecretByTheirNames(t *testing.T) {
	for _, text := range []string{
		`{"api-key": "SECRET", "user": {"otpCode":"SECRET"}, "shipping": "express", "tokens": 500, "token": 1234}`,
		`/a?key=SECRET&auth[token]=SECRET&card%5Bnumber%5D=SECRET&author=somebody`,
		`{'X-Jwt': 'SECRET', 'key': 'order-7', 'url': '/a?token_for_mail=SECRET'}`,
		`-d "{\"password_confirmation\": \"SECRET\"}"`,
		`<a token="SECRET"><w:Password Type="text">SECRET</w:Password><pin><![CDATA[SECRET]]></pin><user>ada</user></a>`,
		"Content-Disposition: form-data; name=\"pin\"\r\n\r\nSECRET\r\n",
	} {
		if got := HideFields(strings.ReplaceAll(text, "SECRET", "made-up-012345")); got != strings.ReplaceAll(text, "SECRET", Mask) {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestTheStartOfALongTextIsMaskedLikeTheWholeText(t *testing.T) {
	const shown = 60
	long := strings.Repeat("made-up-", 500)
	for _, text := range []string{
		`{"password": "` + long + `", ` + strings.Repeat(`"a": "b", `, 500) + `}`,
		strings.Repeat("a=b&", 500) + "password=" + long,
		strings.Repeat("pin=123456789012345678901234567890&", 500),
	} {
		if got, want := HideFieldsAtStart(text, shown), HideFields(text); len(got) <= shown || len(got) >= len(want) || !strings.HasPrefix(want, got) {
			t.Errorf("got %d characters %.80q, and the whole text has %d: %.80q", len(got), got, len(want), want)
		}
	}
}

func TestAWebTokenIsSecretByItsForm(t *testing.T) {
	const text = "GET /login/TOKEN?cursor=eyJpZCI6MTIzNDU2Nzg5MH0 has failed for TOKEN."
	for _, token := range []string{"eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.made-up", "eyJhbGciOiJkaXIifQ..vector.text.tag"} {
		got := Set{}.Hide(strings.ReplaceAll(text, "TOKEN", token))
		if got != strings.ReplaceAll(text, "TOKEN", Mask) {
			t.Error(got)
		}
	}
}
