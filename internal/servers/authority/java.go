package authority

import (
	"bytes"
	"crypto/x509"
	"strconv"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// javaPassword is that of the file cacerts up to Java 17. Later versions have none.
const javaPassword = "changeit"

// readJava returns the trusted certificates in a key store of either format, or nil.
func readJava(text []byte) (all []*x509.Certificate) {
	for _, password := range []string{"", javaPassword} {
		if all, err := pkcs12.DecodeTrustStore(text, password); err == nil {
			return all
		}
	}
	store := keystore.New()
	if store.Load(bytes.NewReader(text), []byte(javaPassword)) != nil {
		return nil
	}
	for _, alias := range store.Aliases() {
		entry, _ := store.GetTrustedCertificateEntry(alias) // another kind of entry has no certificate to parse
		if c, err := x509.ParseCertificate(entry.Certificate.Content); err == nil {
			all = append(all, c)
		}
	}
	return all
}

// writeJava returns a key store in the format JKS, which every version of Java reads.
func writeJava(all []*x509.Certificate) ([]byte, error) {
	store := keystore.New()
	for i, c := range all {
		entry := keystore.TrustedCertificateEntry{CreationTime: c.NotBefore, Certificate: keystore.Certificate{Type: "X.509", Content: c.Raw}}
		if err := store.SetTrustedCertificateEntry("root-"+strconv.Itoa(i), entry); err != nil {
			return nil, err
		}
	}
	var text bytes.Buffer
	err := store.Store(&text, []byte(javaPassword))
	return text.Bytes(), err
}
