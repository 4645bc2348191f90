package backends

import "github.com/lockcheck/lockcheck/internal/sys/secret"

// MarshalText returns the backend's name. Files store only the name.
func (b Backend) MarshalText() ([]byte, error) { return []byte(b.Name), nil }

// UnmarshalText finds the backend of that name.
func (b *Backend) UnmarshalText(name []byte) (err error) {
	*b, err = Find(string(name))
	return err
}

// Redaction replaces passwords in addresses that people see.
const Redaction = secret.Mask

// RedactURL replaces the passwords and tokens in an address, both before the host and in
// parameters. The address need not be valid.
func RedactURL(address string) string { return secret.URL(address) }
