package scenarios

import "strings"

func scenarioFields(s *Scenario) []field {
	return []field{
		{"name", "the scenario's name, in one line", true, text(&s.Name)},
		{"summary", "what happens, in one line", false, text(&s.Summary)},
		{"why", "why the scenario exists", false, text(&s.Why)},
		{"claims", "ids of the claims and public bug reports that the scenario tests", false, names(&s.Claims, nil)},
		{"clients", "names of the clients, each of which runs in its own process", false, names(&s.Clients, nil)},
		{"nodes", "clients that share the node of another client, and its process if the program declares \"actors\": {A2: A}", false, table(&s.Nodes, nil, nil)},
		{"key", "name of the lock; k if left out", false, scalarText(&s.Key)},
		{"ttl", "lease to ask for; 1s if left out", false, duration(&s.TTL)},
		{"backends", "only for these backends", false, names(&s.For.Backends, nil)},
		{"traits", "only for locks with all of these traits", false, names(&s.For.Traits, nil)},
		{"without", "only for locks with none of these traits", false, names(&s.For.Without, nil)},
		{"resources", "resources that the lock protects, each in its own run, unless the user chooses others; the backend's default if left out", false, names(&s.Resources, nil)},
		{"as", "clients that use another backend, on the same servers: {C: redis}", false, table(&s.As, nil, nil)},
		{"assume", "capabilities that the clients have without declaring them; only keepalive", false, words(&s.Assume, []string{"keepalive"})},
		{"settings", "settings of the backend's servers, such as tcp_keepalives_idle: \"1\" for PostgreSQL", false, table(&s.Settings, nil, nil)},
		{"figures", "what to measure: " + strings.Join(figureNames(), ", "), false, names(&s.Figures, nil)},
		{"violates", "property that `reproduce` must find violated; left out for controls", false, text(&s.Violates)},
		{"steps", "what happens, one after the other", false,
			objects(&s.Steps, "a step", stepFields, func(s *Step, line int) { s.Line = line })},
		{"moves", "a story in the form in which lockcheck generates them; it replaces steps", false,
			objects(&s.Moves, "a move", moveFields, func(m *Move, line int) { m.Line = line })},
		{"workload", "a loop that each client runs on its own; it replaces clients and steps", false,
			mapping(&s.Workload, "a workload", workloadFields, func(w *Workload, line int) { w.Line = line })},
		{"nemesis", "faults to inject at certain moments while the workload or the steps run", false,
			objects(&s.Nemesis, "an entry of the nemesis", injectionFields, func(i *Injection, line int) { i.Line = line })},
		{"messages", "faults at single messages between a client and a server; all steps may then fail, and violations that no lock can prevent under such faults do not count", false,
			objects(&s.Messages, "a fault at a message", messageFields, func(f *MessageFault, line int) { f.Line = line })},
		{"expect", "the expected results; later entries override earlier ones", false,
			objects(&s.Expect, "an expectation", expectationFields, func(e *Expectation, line int) { e.Line = line })},
		{"alone", "true if no other run may take place at the same time, because this one measures rates or needs all processors", false, boolean(&s.Alone)},
		{"single_faults", "true if `lockcheck run` also repeats the scenario many times, each time with one more fault at a message between the clients and the lock", false, boolean(&s.SingleFaults)},
		{"bound", "time limit for granting the lock again if grants have no lease, such as 4 ttl; no limit if left out", false, duration(&s.Bound)},
		{"excuse", "properties that do not count, since a correct lock may break them here", false,
			objects(&s.Excuse, "an excuse", excuseFields, func(e *Excuse, line int) { e.Line = line })},
	}
}

func excuseFields(e *Excuse) []field {
	return []field{
		{"properties", "properties whose violation does not count, unless the user asks for them", true, names(&e.Properties, nil)},
		{"without", "only for clients that have none of these capabilities, such as token or lost", false, names(&e.Without, nil)},
		{"unnoticeable", "only while a client cannot notice that it has lost the lock: it keeps no deadline, and the lock has not answered it since", false, boolean(&e.Unnoticeable)},
		{"leased", "only for locks whose grants have a lease", false, boolean(&e.Leased)},
		{"why", "the reason, in one line", true, text(&e.Why)},
	}
}

func stepFields(s *Step) []field {
	return []field{
		{"client", "client that performs the operation", false, text(&s.Client)},
		{"do", "operation of the client", false, word(&s.Do, Operations())},
		{"key", "name of the lock; the scenario's if left out", false, scalarText(&s.Key)},
		{"value", "value to write", false, scalarText(&s.Value)},
		{"within", "for an acquire, how long to wait for the lock, 0s for a single try; for other operations, the deadline for the answer; 10s if left out", false, within(&s.Within)},
		{"queue", "send the request without waiting for the answer; a later await collects it", false, boolean(&s.Queue)},
		{"may_fail", "a failure of this step does not make the run inconclusive", false, boolean(&s.MayFail)},
		{"refused", "the acquire or the write must not succeed: the run is inconclusive if it does", false, boolean(&s.Refused)},
		{"fault", "kind of fault to inject; the step ends when the fault is proved to be in effect", false, text(&s.Fault)},
		{"on", "targets of the fault: clients, servers, resource, or roles: random, all, clients, servers, leader, primary, followers, majority, minority", false, names(&s.On, nil)},
		{"with", "parameters of the fault", false, table(&s.With, nil, nil)},
		{"heal", "kind of fault to end; the faults that remain after the last step end automatically", false, text(&s.Heal)},
		{"await", "what to wait for: the answer to a client's queued operation (name the client); a message hit by a fault of an earlier step, or a fault injected by the nemesis (name the kind of fault); a new leader since the last fault (leader); or the end of a double holder, for at most a lease (one-holder)", false, text(&s.Await)},
	}
}

// within sets *dst to the default before the file is read, so that an
// explicit 0s differs from a missing field.
func within(dst *Duration) value {
	*dst = Duration{Time: DefaultWithin}
	return duration(dst)
}

func expectationFields(e *Expectation) []field {
	return []field{
		{"backends", "only for these backends", false, names(&e.For.Backends, nil)},
		{"traits", "only for locks with all of these traits", false, names(&e.For.Traits, nil)},
		{"without", "only for locks with none of these traits", false, names(&e.For.Without, nil)},
		{"resources", "only for these resources; all if left out", false, names(&e.Resources, nil)},
		{"locks", "only for these locks, by the names that client programs report, such as redsync; all if left out", false, names(&e.Locks, nil)},
		{"since", "only for these versions of server software and later ones: {etcd: \"3.5\"}", false, table(&e.Since, nil, nil)},
		{"before", "only for versions of server software before these", false, table(&e.Before, nil, nil)},
		{"properties", "the verdict on each property", false, table(&e.Properties, nil, Verdicts())},
		{"figures", "the expected range of each figure, such as 1..1.2 or ..1.5 ttl", false, table(&e.Figures, figureNames(), nil)},
		{"findings", "notes that must appear (found) or must not appear (none)", false, table(&e.Findings, Findings(), []string{Found, None})},
		{"status", "the status of the whole run", false, word(&e.Status, Statuses())},
		{"why", "the reason, in one line", false, text(&e.Why)},
	}
}

func suiteFields(s *Suite) []field {
	return []field{
		{"name", "the suite's name, in one line", true, text(&s.Name)},
		{"summary", "what it is for, in one line", false, text(&s.Summary)},
		{"safe_to", "what a lock that passes can be used for, such as: avoid duplicate work", false, text(&s.SafeTo)},
		{"generate", "true if `lockcheck run` and locktest play generated stories in place of the scenarios", false, boolean(&s.Generate)},
		{"scenarios", "names of scenarios, or files relative to this one", true, names(&s.Scenarios, &s.lines)},
	}
}
