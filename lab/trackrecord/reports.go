package trackrecord

// Reports returns the public reports, ordered by kind of failure.
func Reports() []Report {
	return []Report{
		{
			Public: "minhle.xyz GC pause versus a Redis TTL", Kind: "K1", Scenario: "bug-minhle-gc-pause",
			URL:     "https://minhle.xyz/blog/distributed-lock-gc-pause-ttl-fencing-tokens",
			Wrong:   "a holder is paused until its lease has ended, wakes up, and writes after the next holder",
			Subject: adapter("bsm/redislock, no token", "redis", "redislock", "go/redislock").withResource("unfenced"),
			Control: correct("redis", "correct-redis").withResource("fenced").describedAs("`correct-redis`, whose tokens the resource compares"),
		},
		{
			Public: "hashicorp/consul#18271", Kind: "K2", Scenario: "bug-consul-18271",
			URL:     "https://github.com/hashicorp/consul/issues/18271",
			Wrong:   "a holder that is partitioned does not learn that it lost the lock, and keeps working beside the next one",
			Subject: mutant("redis", "loss-only-logged"),
			Control: correct("redis", "correct-redis"),
		},
		{
			Public: "simstudioai/sim#6864", Kind: "K3", Scenario: "bug-sim-6864",
			URL:     "https://github.com/simstudioai/sim/pull/6864",
			Wrong:   "the client treats an unanswered acquire as refused, and the lock that it left keeps everybody out",
			Subject: mutant("redis", "timed-out-acquire-taken-as-refused"),
			Control: correct("redis", "correct-redis"),
		},
		{
			Public: "redis/go-redis#2985", Kind: "K3", Scenario: "bug-go-redis-2985",
			URL:     "https://github.com/redis/go-redis/issues/2985",
			Wrong:   "the library retries SetNX after a lost response, finds its own key, and reports that somebody else holds the lock",
			Subject: adapter("SetNX of go-redis", "redis", "go-redis-setnx", "go/goredis"),
			Control: adapter("bsm/redislock, whose script accepts its own value", "redis", "redislock", "go/redislock"),
		},
		{
			Public: "etcd-io/etcd#22082", Kind: "K4", Scenario: "bug-etcd-22082",
			URL:     "https://github.com/etcd-io/etcd/issues/22082",
			Wrong:   "a retried unlock deletes the newer lock of the same session",
			Subject: adapter("etcd's mutex, one session, unlock retried", "etcd", "etcd-concurrency -one-session -retry-unlock", "go/etcd", "-one-session", "-retry-unlock"),
			Control: adapter("etcd's mutex, a session for each acquire, unlock retried", "etcd", "etcd-concurrency -retry-unlock", "go/etcd", "-retry-unlock"),
		},
		{
			Public: "sibson/redbeat#163", Kind: "K5", Scenario: "bug-redbeat-163",
			URL:     "https://github.com/sibson/redbeat/issues/163",
			Wrong:   "the promoted replica does not have the key and grants the lock again",
			Subject: adapter("bsm/redislock on a primary and a replica", "redis-replicated", "redislock", "go/redislock"),
			Control: own("backend `redis-wait`, which grants what the replica has", "redis-wait"),
		},
		{
			Public: "go-redsync/redsync#186", Kind: "K6", Scenario: "bug-redsync-186",
			URL:     "https://github.com/go-redsync/redsync/issues/186",
			Wrong:   "a server that lost its data helps a second client to a majority",
			Subject: adapter("redsync on five servers", "redlock", "redsync", "go/redsync", "-until"),
			Control: adapter("redsync, the server back after a lease", "redlock", "redsync", "go/redsync", "-until").inScenario("bug-redsync-186-control"),
		},
		{
			Public: "valkey-io/valkey#2651", Kind: "K7", Scenario: "bug-valkey-2651",
			URL:     "https://github.com/valkey-io/valkey/issues/2651",
			Wrong:   "a step of the server's wall clock ends all locks at once",
			Subject: adapter("bsm/redislock", "redis", "redislock", "go/redislock"),
			Control: own("backend `etcd`, which counts by the monotonic clock", "etcd"),
		},
		{
			Public: "redisson/redisson#7272", Kind: "K8", Scenario: "bug-redisson-7272",
			URL:     "https://github.com/redisson/redisson/issues/7272",
			Wrong:   "a watchdog keeps running after the unlock and renews a lock that nobody holds",
			Subject: mutant("redis", "watchdog-outlives-unlock"),
			Release: catalogued("redisson@4.8.0", "The report names 4.4.0. The flaw is a race inside the client, as after an interrupted acquire. The scenario interrupts none, and the mutant needs no race."),
			Control: correct("redis", "correct-redis"),
		},
		{
			Public: "leandromoreira/redlock-rb#36", Kind: "K8", Scenario: "bug-redlock-rb-36",
			URL:     "https://github.com/leandromoreira/redlock-rb/issues/36",
			Wrong:   "extending an expired lock creates it again and reports success",
			Subject: adapter("redsync with WithSetNXOnExtend", "redis", "redsync -setnx-on-extend", "go/redsync", "-until", "-setnx-on-extend"),
			Control: adapter("redsync without it", "redis", "redsync", "go/redsync", "-until"),
		},
		{
			Public: "redis/redis-py#1031", Kind: "K9", Scenario: "bug-redis-py-1031",
			URL:     "https://github.com/redis/redis-py/pull/1031",
			Wrong:   "another client takes the lock between the GET and the DEL of a release",
			Subject: mutant("redis", "release-get-then-delete"),
			Release: fromPyPI("redis", "2.10.6", "redis_py_2.py", "The scenario holds the response to `WATCH`, and the flaw needs that to `GET`. It runs with `lock_class=Lock`, because the default uses a script."),
			Control: adapter("redis-py's Lock, fixed", "redis", "redis-py", "python/redis_lock.py"),
		},
		{
			Public: "lukas-krecan/ShedLock#2583", Kind: "K9", Scenario: "bug-shedlock-2583",
			URL:     "https://github.com/lukas-krecan/ShedLock/issues/2583",
			Wrong:   "a task that outlives its lease releases the lock of the next task",
			Subject: mutant("redis", "release-without-owner-check"),
			Release: catalogued("shedlock-redis@7.10.1", "This release is newer than the report, and runs with its defaults. A run proves the flaw only if the third client's grant comes within the lease of 2 s."),
			Control: correct("redis", "correct-redis"),
		},
		{
			Public: "SPSCommerce/redlock-py#3", Kind: "K10", Scenario: "bug-redlock-py-3",
			URL:     "https://github.com/SPSCommerce/redlock-py/pull/3",
			Wrong:   "the library adds the allowance for clock drift to the validity instead of subtracting it",
			Subject: mutant("redlock", "drift-added-to-validity"),
			Release: fromPyPI("redlock-py", "1.0.3", "redlock_py.py", "It overstates the validity by 22 ms, so the flaw shows only if the next grant comes within that time. The adapter retries after 1 ms in place of 200 ms.", "redis@3.5.3"),
			Control: correct("redlock", "drift-taken-off-validity"),
		},
		{
			Public: "SPSCommerce/redlock-py#6", Kind: "K10", Scenario: "bug-redlock-py-6",
			URL:     "https://github.com/SPSCommerce/redlock-py/pull/6",
			Wrong:   "a majority of the reachable servers is enough",
			Subject: mutant("redlock", "quorum-of-reachable-nodes"),
			Release: fromPyPI("redlock-py", "1.0.4", "redlock_py.py", "This last release before the change counts unreachable servers too. The mutant follows the report's words.", "redis@3.5.3"),
			Control: correct("redlock", "correct-redlock"),
		},
		{
			Public: "go-redsync/redsync#126", Kind: "K11", Scenario: "bug-redsync-126",
			URL:     "https://github.com/go-redsync/redsync/issues/126",
			Wrong:   "all clients use the same value, so a refused client deletes the holder's lock",
			Subject: adapter("redsync with a constant WithGenValueFunc", "redis", "redsync -constant-value", "go/redsync", "-constant-value"),
			Control: adapter("redsync with its own values", "redis", "redsync", "go/redsync"),
		},
		{
			Public: "symfony/symfony#58838", Kind: "K11", Scenario: "bug-symfony-58838",
			URL:     "https://github.com/symfony/symfony/issues/58838",
			Wrong:   "two names with the same CRC-32 are one lock",
			Subject: mutant("postgres-session", "lock-name-is-crc32"),
			Control: correct("postgres-session", "correct-postgres"),
		},
		{
			Public: "goauthentik/authentik#23876", Kind: "K12", Scenario: "bug-authentik-23876",
			URL:     "https://github.com/goauthentik/authentik/issues/23876",
			Wrong:   "through PgBouncer the unlock runs on another connection, and the lock stays",
			Subject: own("backend `pgbouncer-transaction-session`", "pgbouncer-transaction-session"),
			Control: own("backend `pgbouncer-transaction-xact`, a lock of the transaction", "pgbouncer-transaction-xact"),
		},
		{
			Public: "SaaSy-Solutions/mockforge#968", Kind: "K12", Scenario: "bug-mockforge-968",
			URL:     "https://github.com/SaaSy-Solutions/mockforge/pull/968",
			Wrong:   "the unlock runs on another connection of the program's pool, and the lock stays",
			Subject: mutant("postgres-session", "unlock-on-another-connection"),
			Control: correct("postgres-session", "correct-postgres"),
		},
		{
			Public: "JasperFx/wolverine#2602", Kind: "K13", Scenario: "bug-wolverine-2602",
			URL:     "https://github.com/JasperFx/wolverine/issues/2602",
			Wrong:   "the server ends the session, and the holder does not learn that it lost the lock",
			Subject: adapter("an advisory lock by pgx", "postgres-session", "pgx-advisory", "go/pgx"),
			Control: correct("postgres-session", "correct-postgres"),
		},
		{
			Public: "JasperFx/wolverine#2691", Kind: "K14", Scenario: "bug-wolverine-2691",
			URL:     "https://github.com/JasperFx/wolverine/pull/2691",
			Wrong:   "each renewal locks again, but the release unlocks only once",
			Subject: mutant("postgres-session", "stacked-locks-released-once"),
			Control: correct("postgres-session", "correct-postgres"),
		},
		{
			Public: "redisson/redisson#2183", Kind: "K14", Scenario: "bug-redisson-2183",
			URL:     "https://github.com/redisson/redisson/issues/2183",
			Wrong:   "the commit comes after the unlock, and the next holder reads the old value",
			Subject: mutant("postgres-session", "commit-after-unlock"),
			Control: correct("postgres-session", "correct-postgres"),
		},
		{
			Public: "etcd-io/etcd#11456", Kind: "K15", Scenario: "bug-etcd-11456",
			URL:     "https://github.com/etcd-io/etcd/issues/11456",
			Wrong:   "a waiting client is granted the lock although its lease has ended",
			Subject: adapter("the lock service of the installed etcd", "etcd", "etcd-v3lock", "go/etcdservice"),
			Control: adapter("the same of a later etcd", "etcd", "etcd-v3lock", "go/etcdservice").withBinary("etcd", "embedded"),
		},
		{
			Public: "etcd-io/etcd#9395", Kind: "K15", Scenario: "bug-etcd-9395",
			URL:     "https://github.com/etcd-io/etcd/issues/9395",
			Wrong:   "each new leader restarts the lease of a dead holder",
			Subject: adapter("etcd's mutex, two new leaders", "etcd", "etcd-concurrency", "go/etcd"),
			Control: adapter("etcd's mutex, no new leader", "etcd", "etcd-concurrency", "go/etcd").inScenario("bug-etcd-9395-control"),
		},
		{
			Public: "yugabyte/yugabyte-db#26105", Kind: "K16", Scenario: "bug-yugabyte-26105",
			URL:     "https://github.com/yugabyte/yugabyte-db/issues/26105",
			Wrong:   "the server grants the lock to a client whose wait has timed out",
			Subject: mutant("postgres-session", "timed-out-wait-goes-on"),
			Control: adapter("PostgreSQL itself, by pgx and lock_timeout", "postgres-session", "pgx-advisory", "go/pgx"),
		},
		{
			Public: "redisson/redisson#4595", Kind: "K16", Scenario: "bug-redisson-4595",
			URL:     "https://github.com/redisson/redisson/issues/4595",
			Wrong:   "a client that dies at the head of the queue keeps everybody out",
			Subject: mutant("redis", "dead-waiter-stays-in-queue"),
			Release: catalogued("redisson-fair@4.8.0", "This release is newer than the report. Its dead waiter has a time limit of 30 s, which outlasts the run."),
			Control: correct("etcd", "correct-etcd"),
		},
		{
			Public: "kent8192/reinhardt-web#2719", Kind: "K17", Scenario: "bug-reinhardt-2719",
			URL:     "https://github.com/kent8192/reinhardt-web/issues/2719",
			Wrong:   "the library rounds a lease of less than a second down to zero",
			Subject: mutant("redis", "ttl-truncated-to-zero"),
			Control: adapter("bsm/redislock", "redis", "redislock", "go/redislock"),
		},
		{
			Public: "zoolutions/sidekiq-unique-jobs#488", Kind: "K17", Scenario: "bug-sidekiq-unique-jobs-488",
			URL:     "https://github.com/zoolutions/sidekiq-unique-jobs/issues/488",
			Wrong:   "a cleanup task takes the lock of a running job for an orphan and deletes it",
			Subject: mutant("redis", "reaper-of-live-locks"),
			Control: correct("redis", "correct-redis"),
		},
		{
			Public: "kubernetes/kubernetes#139991", Kind: "K17", Scenario: "bug-kubernetes-139991",
			URL:     "https://github.com/kubernetes/kubernetes/pull/139991",
			Wrong:   "a leader releases the lease while its work goes on",
			Subject: mutant("redis", "hands-over-before-work-ends"),
			Control: correct("redis", "correct-redis"),
		},
	}
}

// mutant returns a trial with a client of lab/mutants.
func mutant(backend, name string) Trial {
	return Trial{What: "mutant `" + name + "`", Backend: backend, Client: []string{"mutant", name}}
}

// correct returns a trial with the correct client that mutants derive from.
func correct(backend, name string) Trial {
	t := mutant(backend, name)
	t.What = "correct twin `" + name + "`"
	return t
}

// adapter returns a trial with a program of clients/ that tests the given lock.
func adapter(what, backend, lock string, client ...string) Trial {
	return Trial{What: what, Backend: backend, Lock: lock, Client: client}
}

// describedAs replaces the description of a trial.
func (t Trial) describedAs(what string) Trial {
	t.What = what
	return t
}

// own returns a trial with a backend's own client.
func own(what, backend string) Trial { return Trial{What: what, Backend: backend} }

// withBinary makes the trial use another binary of a server.
func (t Trial) withBinary(software, path string) Trial {
	t.Bin = map[string]string{software: path}
	return t
}

// withResource makes the trial protect another resource.
func (t Trial) withResource(resource string) Trial {
	t.Resource = resource
	return t
}

// inScenario makes the trial run another scenario than the report's.
func (t Trial) inScenario(scenario string) Trial {
	t.Scenario = scenario
	return t
}
