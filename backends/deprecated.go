package backends

import "slices"

// withTraitFields returns b with each trait both in Traits and in its deprecated field.
func (b Backend) withTraitFields() Backend {
	merge := func(trait string, field *bool) {
		if slices.Contains(b.Traits, trait) {
			*field = true
		} else if *field {
			b.Traits = append(slices.Clip(b.Traits), trait)
		}
	}
	merge(Lease, &b.Leased)
	merge(Token, &b.Tokens)
	merge(Deadline, &b.Deadline)
	merge(KeepAlive, &b.KeepsAlive)
	merge(Reentrant, &b.Reentrant)
	return b
}
