package checker

import "strings"

// NoCall is the Property.Call of a violation that no single call decides.
const NoCall = "no call"

// Signature names a finding by its cause and its deciding call, as in "liveness: never freed (release: delete)".
// Without a Call, it equals Identity.
func (p *Property) Signature() string {
	if p.Call == "" {
		return p.Identity()
	}
	return p.Identity() + " (" + p.Call + ")"
}

// Kind returns the Cause without the type of an exception, and without the function of a data race.
func (p *Property) Kind() string {
	for _, kind := range []string{Exception, ThreadCrash, DataRace} {
		if p.Name == Errors && strings.HasPrefix(p.Cause, kind) {
			return kind
		}
	}
	return p.Cause
}

// ParseSignature returns a property with the Name, the Cause and the Call in a result of Property.Signature.
func ParseSignature(signature string) Property {
	identity, call, _ := strings.Cut(signature, " (")
	name, cause, _ := strings.Cut(identity, ": ")
	return Property{Name: name, Cause: cause, Call: strings.TrimSuffix(call, ")")}
}
