package checker

// violation is one violation of a property, in words.
type violation struct {
	time int64
	blame
	why, story string
	witness    *Witness
}

// blame says what went wrong, and who broke a promise. The culprit is "" if the history does not show that.
type blame struct{ cause, culprit string }

// describe marks the property as violated, and copies the violation into it.
func (v *violation) describe(p *Property) {
	p.decide(Violated, v.why)
	p.First = v.time
	p.Cause = v.cause
	p.Culprit = v.culprit
	p.Story = v.story
	p.Witness = v.witness
}

// choice picks the violation that a verdict describes: the earliest whose cause the reader does not know, or else the earliest.
type choice struct {
	property string
	options  *Options

	made  bool
	time  int64
	fresh bool // the reader does not know the cause of the chosen violation
}

// settled reports whether no violation at time t can be better than the chosen one.
func (c *choice) settled(t int64) bool { return c.fresh && t >= c.time }

// takes reports whether a violation is better than the chosen one, and then chooses it.
func (c *choice) takes(t int64, cause string) bool {
	fresh := !c.options.knows(c.property, cause)
	better := !c.made || fresh && !c.fresh
	if !better && (fresh != c.fresh || t >= c.time) {
		return false
	}
	c.made = true
	c.time = t
	c.fresh = fresh
	return true
}
