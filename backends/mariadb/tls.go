package mariadb

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/lockcheck/lockcheck/internal/servers/address"
)

// encryption is what a URL asks of TLS. A higher value is stricter.
type encryption int

const (
	plain encryption = iota
	preferred
	unverified
	verified
)

// encryptions has the values of the parameters tls, ssl and ssl-mode, as the usual drivers spell
// them. VERIFY_CA also checks the name here, which is stricter than asked.
var encryptions = map[string]encryption{
	"false": plain, "0": plain, "disabled": plain, "disable": plain,
	"preferred": preferred, "prefer": preferred,
	"skipverify": unverified, "required": unverified, "require": unverified,
	"true": verified, "1": verified, "verifyca": verified, "verifyidentity": verified, "verifyfull": verified,
}

// simplify removes the differences between spellings such as ssl-mode, ssl_mode and sslMode.
func simplify(word string) string {
	return strings.NewReplacer("-", "", "_", "").Replace(strings.ToLower(word))
}

// setTLS applies the URL's parameters for encryption. It returns an error for one that it does not
// know, instead of connecting with less than the user wants.
func setTLS(m *mysql.Config, u *address.URL) error {
	level, config := plain, &tls.Config{ServerName: u.Hosts[0].Name}
	for _, name := range slices.Sorted(maps.Keys(u.Query)) {
		value := u.Query.Get(name)
		asked, known := encryptions[simplify(value)]
		switch word := simplify(name); {
		case word == "sslca" || word == "sslrootcert":
			pem, err := os.ReadFile(value)
			if config.RootCAs = x509.NewCertPool(); err != nil || !config.RootCAs.AppendCertsFromPEM(pem) {
				return fmt.Errorf("the parameter %s: %s is not a readable file with certificates", name, value)
			}
			level = verified
		case known && slices.Contains([]string{"tls", "ssl", "sslmode", "usessl", "requiressl"}, word):
			level = max(level, asked)
		case address.IsTLSParameter(name):
			return fmt.Errorf("lockcheck's client of MariaDB does not know this use of the parameter %s: write tls=true, tls=skip-verify or ssl-ca=FILE", name)
		}
	}
	if level > plain {
		config.InsecureSkipVerify = level < verified
		m.TLS, m.AllowFallbackToPlaintext = config, level == preferred
	}
	return nil
}
