package entrance

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"strings"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/mail"
)

// readLetter returns what the reader of a mail would see, and its headers with an idempotency key. It leaves out what
// differs between two attempts to send one mail: other headers such as Date and Message-ID, and the boundaries of parts.
// An attachment counts only by its name, because many formats contain the time of their creation.
func readLetter(text []byte) (fields map[string]any, keys http.Header) {
	fields, keys = map[string]any{}, http.Header{}
	letter, _ := message.Read(bytes.NewReader(text)) // a text in an unknown character set can still be compared
	if letter == nil {
		fields["text"] = string(text)
		return fields, keys
	}
	fields["subject"], _ = letter.Header.Text("Subject") // after an error it is the text as it was sent
	for header := letter.Header.Fields(); header.Next(); {
		if strings.Contains(strings.ToLower(header.Key()), "idempoten") {
			keys.Set(header.Key(), header.Value())
		}
	}
	parts := map[string][]string{}
	_ = letter.Walk(func(_ []int, part *message.Entity, _ error) error { // a malformed part ends the mail
		kind, _, _ := part.Header.ContentType()
		name, _ := (&mail.AttachmentHeader{Header: part.Header}).Filename()
		switch field := map[string]string{"text/plain": "text", "text/html": "html"}[kind]; {
		case strings.HasPrefix(kind, "multipart/"):
		case name != "" || field == "":
			parts["attachments"] = append(parts["attachments"], cmp.Or(name, kind))
		default:
			content, _ := io.ReadAll(part.Body)
			parts[field] = append(parts[field], strings.TrimSpace(strings.ReplaceAll(string(content), "\r\n", "\n")))
		}
		return nil
	})
	for field, texts := range parts {
		fields[field] = strings.Join(texts, "\n")
	}
	return fields, keys
}
