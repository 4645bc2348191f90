package resource

// Kind returns the kind of the resource.
//
// Deprecated: Call [Find] with the name that you passed to [Open].
func (r *Resource) Kind() Kind { return r.kind }
