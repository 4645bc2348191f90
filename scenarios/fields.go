package scenarios

import "strings"

func scenarioFields(s *Scenario) []field {
	return []field{
		{"name", "the scenario's name", true, text(&s.Name)},
		{"summary", "a one-line description of what happens in the scenario", false, text(&s.Summary)},
		{"why", "why the scenario exists", false, text(&s.Why)},
		{"claims", "labels that say what the scenario tests. Each label names a claim about locks or a public bug report", false, names(&s.Claims, nil)},
		{"clients", "names of the clients, each of which runs in its own process", false, names(&s.Clients, nil)},
		{"nodes", "clients that share a node, as if they ran on one machine. For example, `{A2: A}` puts client A2 on the node of client A. If the adapter declares the capability `actors`, A2 is a thread in A's process", false, table(&s.Nodes, nil, nil)},
		{"key", "the name of the lock. The default is `k`", false, scalarText(&s.Key)},
		{"ttl", "the lease that the clients ask for. The default is `1s`", false, duration(&s.TTL)},
		{"backends", "the scenario runs only on these backends", false, names(&s.For.Backends, nil)},
		{"traits", "the scenario runs only on locks that have all of these traits, such as `token`", false, names(&s.For.Traits, nil)},
		{"without", "the scenario runs only on locks that have none of these traits", false, names(&s.For.Without, nil)},
		{"resources", "the resources that the lock protects, such as `[unfenced, fenced]`. The scenario runs once for each resource. `--resource` overrides this list. The default is `unfenced` for most backends", false, names(&s.Resources, nil)},
		{"as", "gives some clients the built-in lock of a different backend. These clients still use the scenario's servers. For example, with `{C: redis}`, client C uses the lock of the backend `redis`", false, table(&s.As, nil, nil)},
		{"assume", "capabilities that lockcheck should assume for the lock, even if the lock's adapter does not declare them. The only allowed value is `keepalive`, which says that the lock renews its lease in the background", false, words(&s.Assume, []string{"keepalive"})},
		{"settings", "configuration settings for the backend's servers, such as `{tcp_keepalives_idle: \"1\"}` for PostgreSQL", false, table(&s.Settings, nil, nil)},
		{"figures", "the numbers to measure. Choose from `" + strings.Join(figureNames(), "`, `") + "`", false, names(&s.Figures, nil)},
		{"violates", "the property (a guarantee of the lock) that the scenario is meant to violate. `lockcheck reproduce` succeeds only if this property is violated. Leave the field out if the scenario should pass", false, text(&s.Violates)},
		{"steps", "the operations and faults of the scenario, in the order in which they happen", false,
			objects(&s.Steps, "a step", stepFields, func(s *Step, line int) { s.Line = line })},
		{"moves", "the steps of a story, which is a test case that lockcheck generates. A story's file has this field in place of `steps`", false,
			objects(&s.Moves, "a move", moveFields, func(m *Move, line int) { m.Line = line })},
		{"workload", "a loop that each client runs independently: acquire the lock, use it, and release it. This field replaces `clients` and `steps`", false,
			mapping(&s.Workload, "a workload", workloadFields, func(w *Workload, line int) { w.Line = line })},
		{"nemesis", "faults that begin at a given time or event, while `workload` or `steps` is running", false,
			objects(&s.Nemesis, "an entry of the nemesis", injectionFields, func(i *Injection, line int) { i.Line = line })},
		{"messages", "faults that begin at one particular request or reply between a client and a server. If a scenario has this field, its steps may fail without making the run inconclusive. lockcheck also ignores violations that even a correct lock would allow", false,
			objects(&s.Messages, "a fault at a message", messageFields, func(f *MessageFault, line int) { f.Line = line })},
		{"expect", "the results that `lockcheck verify` expects. If several entries apply to a run, later entries override earlier ones", false,
			objects(&s.Expect, "an expectation", expectationFields, func(e *Expectation, line int) { e.Line = line })},
		{"alone", "if `true`, lockcheck runs no other scenario at the same time. Use it for a scenario that measures throughput or needs all CPU cores", false, boolean(&s.Alone)},
		{"single_faults", "if `true`, `lockcheck run` repeats the scenario many times, each time with an extra fault at a different message", false, boolean(&s.SingleFaults)},
		{"bound", "how long a free lock may refuse clients before the property `liveness` is violated. This field applies to locks without a lease. For example, with `4 ttl`, a refusal is a violation once the lock has been free for longer than four times `ttl`. By default, a scenario with `steps` or with faults has no such limit", false, duration(&s.Bound)},
		{"excuse", "violations that do not fail the test, because even a correct lock can cause them in this scenario", false,
			objects(&s.Excuse, "an excuse", excuseFields, func(e *Excuse, line int) { e.Line = line })},
	}
}

func excuseFields(e *Excuse) []field {
	return []field{
		{"properties", "the properties that may be violated without failing the test. If `--gate` names one of these properties, its violation still fails the test", true, names(&e.Properties, nil)},
		{"without", "the excuse applies only if the adapter declares none of these capabilities, such as `token` or `lost`", false, names(&e.Without, nil)},
		{"unnoticeable", "if `true`, the excuse applies only while the client cannot know that it has lost the lock. That is the case if the client does not track when its lease expires, and has had no reply from a server since it lost the lock", false, boolean(&e.Unnoticeable)},
		{"leased", "if `true`, the excuse applies only to locks that have a lease", false, boolean(&e.Leased)},
		{"why", "why a correct lock can violate these properties, in one line", true, text(&e.Why)},
	}
}

func stepFields(s *Step) []field {
	return []field{
		{"client", "the client that performs the operation in `do`", false, text(&s.Client)},
		{"do", "the operation that the client performs", false, word(&s.Do, Operations())},
		{"key", "the name of the lock for this step. The default is the scenario's `key`", false, scalarText(&s.Key)},
		{"value", "the value that `do: write` writes to the resource", false, scalarText(&s.Value)},
		{"within", "the time limit of the operation. An acquire waits this long for the lock. With `0s`, the acquire tries only once. The default is `10s`", false, within(&s.Within)},
		{"queue", "if `true`, the next step begins without waiting for this operation's response. A later step, such as `{await: A}`, waits for the response", false, boolean(&s.Queue)},
		{"may_fail", "if `true`, this step may fail. Normally, a failed step makes the run inconclusive", false, boolean(&s.MayFail)},
		{"refused", "if `true`, this acquire or write is expected to be refused. If it succeeds, the run is inconclusive", false, boolean(&s.Refused)},
		{"fault", "the fault to inject, such as `pause`. The next step begins once lockcheck has confirmed that the fault is in effect", false, text(&s.Fault)},
		{"on", "the targets of the fault. A target is the name of a client or a server, the word `resource`, or one of the roles `random`, `all`, `clients`, `servers`, `leader`, `primary`, `followers`, `majority` and `minority`", false, names(&s.On, nil)},
		{"with", "the parameters of the fault, such as `{delay: 200ms}` for `latency`", false, table(&s.With, nil, nil)},
		{"heal", "the fault to end, such as `pause`. If no step ends a fault, the fault lasts until the last step has finished", false, text(&s.Heal)},
		{"await", "what the step waits for. If client A began an operation with `queue: true`, `await: A` waits for that operation's response. `await: pause` waits until an entry of `nemesis` has injected the fault `pause`. If an earlier step injected a partition, `await: partition` waits until that partition has blocked a message. `await: leader` waits until the servers' leader has changed since the last fault. `await: one-holder` waits until at most one client holds the lock, and gives up after one lease", false, text(&s.Await)},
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
		{"backends", "the entry applies only to these backends", false, names(&e.For.Backends, nil)},
		{"traits", "the entry applies only to locks that have all of these traits, such as `token`", false, names(&e.For.Traits, nil)},
		{"without", "the entry applies only to locks that have none of these traits", false, names(&e.For.Without, nil)},
		{"resources", "the entry applies only to runs with one of these resources", false, names(&e.Resources, nil)},
		{"locks", "the entry applies only to locks with one of these names, such as `redsync`. A lock's adapter reports the name", false, names(&e.Locks, nil)},
		{"since", "the entry applies only to servers of this version or newer. For example, `{etcd: \"3.5\"}` means etcd 3.5 or later", false, table(&e.Since, nil, nil)},
		{"before", "the entry applies only to servers that are older than this version. For example, `{etcd: \"3.5\"}` means etcd 3.4 or earlier", false, table(&e.Before, nil, nil)},
		{"properties", "the expected verdict on each property, such as `{mutex: violated}`. With `any`, every verdict is accepted", false, table(&e.Properties, nil, Verdicts())},
		{"figures", "the expected range of each figure, such as `{freed-after: 0.9 ttl..1.5 ttl}`. You can leave out one end of a range, as in `..1.5 ttl`", false, table(&e.Figures, figureNames(), nil)},
		{"findings", "the notes that you expect. A note is a warning that does not fail the test. For example, `{ghost: found, late: none}` means that the run must have the note `ghost`, and must not have the note `late`", false, table(&e.Findings, Findings(), []string{Found, None})},
		{"status", "the expected result of the whole run", false, word(&e.Status, Statuses())},
		{"why", "why you expect this result, in one line", false, text(&e.Why)},
	}
}

func suiteFields(s *Suite) []field {
	return []field{
		{"name", "the suite's name", true, text(&s.Name)},
		{"summary", "the purpose of the suite, in one line", false, text(&s.Summary)},
		{"safe_to", "what you can safely use a lock for once it has passed the suite, such as `avoid duplicate work`. The report shows this text when the lock passes", false, text(&s.SafeTo)},
		{"generate", "if `true`, `lockcheck run` and the Go package `locktest` run generated test cases (stories) in place of the listed scenarios", false, boolean(&s.Generate)},
		{"scenarios", "the scenarios of the suite. Each is the name of a built-in scenario, or a path relative to the suite's file", true, names(&s.Scenarios, &s.lines)},
	}
}
