package checker

import "slices"

// violation is one violation of a property, in words.
type violation struct {
	time           int64
	cause, culprit string
	why, story     string
	witness        *Witness
}

// describe marks the property as violated, and copies the violation into it.
func (v *violation) describe(p *Property) {
	p.Verdict, p.First, p.Cause, p.Culprit = Violated, v.time, v.cause, v.culprit
	p.Why, p.Story, p.Witness = v.why, v.story, v.witness
}

// describes reports whether the violation in the property is one of all.
func describes(p *Property, all []violation) bool {
	return slices.ContainsFunc(all, func(v violation) bool { return v.witness == p.Witness })
}

// firstOf returns the earliest violation of a property whose cause is not known, or else the
// earliest one. It returns nil if there is none.
func (cs *claims) firstOf(property string, all []violation) *violation {
	var first *violation
	fresh := false
	for i := range all {
		v := &all[i]
		if unknown := !cs.o.knows(property, v.cause); first == nil || unknown && !fresh || unknown == fresh && v.time < first.time {
			first, fresh = v, unknown
		}
	}
	return first
}
