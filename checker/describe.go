package checker

import "slices"

// Info describes a term used in reports, for help texts and the reference.
type Info struct {
	Name        string
	Description string // one line
}

// Verdicts lists the possible verdicts.
func Verdicts() []Info {
	return []Info{
		{string(Held), "the run tested the property, and found no violation"},
		{string(Violated), "the run violated the property. The report lists the events that prove the violation, and calls them the *witness*"},
		{string(Unknown), "lockcheck could not decide whether the property was violated, and the report says why. This verdict never counts as a pass"},
		{string(NotApplicable), "the run did not test the property. For example, `token` is not tested if the lock has no fencing tokens"},
	}
}

// definition is a property with the function that gives its verdict on a lock.
type definition struct {
	Info
	risk      string                  // what can happen if it is violated
	limit     string                  // why even a correct lock may violate it
	byService bool                    // only the service can break it, however slow its clients and the machine are
	verdict   func(*results) Property // nil for State, which is about the data
}

// definitions returns the properties in report order.
func definitions() []definition {
	return []definition{
		{Info{Mutex, "at any moment, at most one client believes that it holds the lock"}, "a client can go on working after it lost the lock",
			"a holder that is paused, partitioned or late cannot know in time that its lock is gone", false, (*results).mutexVerdict},
		{Info{Lease, "the lock server grants the lock to another client only after the holder has released it or the holder's lease has expired"}, "two clients can be granted the lock at once",
			"a server that loses its data or its clock forgets who holds the lock", true, (*results).leaseVerdict},
		{Info{Token, "each time the lock is granted, its fencing token is higher than all earlier tokens"}, "fencing tokens cannot tell old grants from new ones",
			"a server that loses its data counts its tokens again", true, (*results).tokenVerdict},
		{Info{Fence, "once the protected data store has accepted a write from a new holder, the store rejects all writes from earlier holders"}, "a late write can still get through",
			"without a fencing token, the data accepts a write that was delayed", false, (*results).fenceVerdict},
		{Info{State, "the protected data behaves as if it were read and written by one client at a time, so that no update is lost"}, "updates can be lost",
			"without a fencing token on reads and writes, one holder can undo the update of another", false, nil},
		{Info{Release, "a client's release never frees a lock that another client holds"}, "a release can free the lock of another client",
			"a release that arrives late may find the lock taken again", true, (*results).releaseVerdict},
		{Info{Liveness, "a client that asks for a free lock gets the lock within a time limit"}, "the lock can stay taken although nobody holds it",
			"nobody gets the lock until the servers have noticed that its holder is gone", false, (*results).livenessVerdict},
		{Info{Wait, "a wait lasts as long as the client asks for, and a waiter gets a released lock promptly"}, "a wait can end too early or too late",
			"a client that is disturbed cannot keep its time", false, (*results).waitVerdict},
		{Info{Holding, "an undisturbed holder keeps its lock, and each renewal gives the lease that it promises"}, "a holder can lose its lock, or get another lease than it was promised",
			"a holder that is disturbed may lose its lock", false, (*results).holdVerdict},
		{Info{Errors, "an undisturbed call ends in a grant or a refusal, and no thread of the library crashes"}, "the library can throw an exception without any fault",
			"a call that is disturbed may end in an exception", false, (*results).errorsVerdict},
		{Info{Leaks, "a client's threads, connections, memory and traffic level off, however often it uses locks"}, "a client can grow without bound",
			"a client that is disturbed may keep what it cannot clean up", false, (*results).leaksVerdict},
	}
}

// Properties lists the properties that Check judges, in report order.
func Properties() []Info {
	var all []Info
	for _, d := range definitions() {
		all = append(all, d.Info)
	}
	return all
}

// ServiceBreaks reports whether only the lock service can break a property, however slow its
// clients and the machine are.
func ServiceBreaks(property string) bool {
	return slices.ContainsFunc(definitions(), func(d definition) bool { return d.Name == property && d.byService })
}

// OfUndisturbed reports whether a property says what an undisturbed client may expect.
func OfUndisturbed(property string) bool {
	return slices.Contains([]string{Wait, Holding, Errors, Leaks}, property)
}

// Risk says what can happen to the users of a lock that violates a property.
func Risk(property string) string { return definitionOf(property).risk }

// Limit says why even a correct lock may violate a property, in a run that excuses it. It never has
// the words of Risk, so that nobody takes a pass for a failure.
func Limit(property string) string { return definitionOf(property).limit }

func definitionOf(property string) definition {
	for _, d := range definitions() {
		if d.Name == property {
			return d
		}
	}
	return definition{}
}

// PropertyNames returns the names of Properties, in the same order.
func PropertyNames() []string {
	var names []string
	for _, p := range Properties() {
		names = append(names, p.Name)
	}
	return names
}

// Codes lists the codes of findings, in the order of the constants.
func Codes() []Info {
	return []Info{
		{Late, "a client still believed that it held the lock more than a second after its lease had expired. Nothing had told the client that the lock was lost"},
		{Ghost, "the lock server granted the lock, but the client never learned of the grant. The client's acquire got no response, or reported a refusal"},
		{Stuck, "a client was refused a free lock. The lock had been free for longer than the property `liveness` allows"},
		{False, "the result of an operation contradicts what the lock server did. For example, a release reported success, but the server still showed the client as the holder"},
		{Lost, "a client lost the lock before it released it"},
		{Again, "a client was granted a lock that it already held"},
		{Rejected, "the protected data store rejected a client's write, although no newer holder had written to the store yet"},
		{Workload, "a client wrote to the resource without holding the lock. That is a mistake in the test, not in the lock"},
		{LateRelease, "a release reported success, although the client had already lost or released the lock. Nothing shows that this release freed another client's lock"},
		{Unreleased, "a release got no response, and the lock server still showed the client as the holder"},
		{HalfDone, "a fault stopped a service's request after some of its writes. This note appears only in runs that earlier releases stored. A new test reports such a request as a violation of `state`, of the kind `half-done`"},
		{HarmlessRepeat, "in the test of a service, identical concurrent `DELETE` or `PUT` requests all reported success. This did no harm, because the final data was the same as if the requests had run one after another"},
		{GaveWay, "in the test of a service, a request could not get its lock, so the service answered with an error"},
	}
}
