package matrix

import (
	"slices"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/scenarios"
)

// Column is one question about a lock, and the scenarios that answer it.
type Column struct {
	Name  string
	Title string
	plans []trialPlan
}

// trialPlan describes a trial in a column.
type trialPlan struct {
	scenario string
	asks     []Question
	// locks chooses the locks for this trial; nil means those that the scenario is
	// meant for.
	locks *scenarios.Selector
	// variants adds locks that have the same traits and run on the same software as a lock
	// that the scenario names.
	variants bool
	// standIn means that the named lock runs in place of its variants, because only its
	// servers support the scenario.
	standIn bool
	// bare means that the trial uses a resource that checks nothing.
	bare bool
	// full means that only full tables include the trial.
	full bool
}

// Names of columns.
const (
	control   = "control"
	fencing   = "fencing"
	timing    = "timing"
	crash     = "crash"
	partition = "partition"
	failover  = "failover"
	power     = "power"
)

// Columns returns the columns of a table, in order.
func Columns() []Column {
	only := func(names ...string) *scenarios.Selector { return &scenarios.Selector{Backends: names} }
	return []Column{
		{control, "without a fault", []trialPlan{
			{scenario: "no-fault", asks: []Question{AnyViolation}},
			{scenario: "alternative-no-fault", asks: []Question{AnyViolation}},
			{scenario: "contention", asks: []Question{AnyViolation}, full: true},
		}},
		{fencing, "paused holder's late write", []trialPlan{
			{scenario: "gc-pause", asks: []Question{LateWrite, Tokens}},
			{scenario: "late-write", asks: []Question{LateWrite}},
			{scenario: "etcd-holder-cut-off", asks: []Question{LateWrite}},
			{scenario: "postgres-session-terminated", asks: []Question{LateWrite}},
			{scenario: "idempotency-key-frozen-writer", asks: []Question{LateWrite}},
			{scenario: "conditional-write-frozen-writer", asks: []Question{LateWrite}},
			{scenario: "unique-claim-frozen-worker", asks: []Question{LateWrite}},
			{scenario: "partitioned-consumer-frozen", asks: []Question{LateWrite}},
		}},
		{timing, "pauses and clocks", []trialPlan{
			{scenario: "gc-pause", asks: []Question{TwoHolders}, bare: true},
			{scenario: "redis-clock-jumps", asks: []Question{GrantedEarly}, variants: true},
			{scenario: "redlock-clocks-jump", asks: []Question{GrantedEarly}},
			{scenario: "etcd-clocks-jump", asks: []Question{GrantedEarly}, variants: true},
			{scenario: "server-clocks-jump", asks: []Question{GrantedEarly}},
			{scenario: "database-clocks-jump", asks: []Question{LateWrite}},
		}},
		{crash, "holder dies", []trialPlan{
			{scenario: "redis-holder-dies", asks: []Question{FreedAfter}, locks: &scenarios.Selector{Without: []string{backends.KeepAlive}}},
			{scenario: "etcd-holder-dies", asks: []Question{FreedAfter}, locks: &scenarios.Selector{Traits: []string{backends.KeepAlive}}},
			{scenario: "alternative-worker-dies", asks: []Question{RegrantedAfter}},
			{scenario: "unique-claim-worker-dies", asks: []Question{NeverFreed}},
			{scenario: "partitioned-consumer-dies", asks: []Question{FreedAfter}},
		}},
		{partition, "network is partitioned", []trialPlan{
			{scenario: "redis-holder-cut-off", asks: []Question{LateWrite, GrantedEarly, FreedAfter}},
			{scenario: "cut-holder", asks: []Question{TwoHolders, FreedAfter}, locks: &scenarios.Selector{Without: []string{backends.Session}}},
			{scenario: "redlock-network-splits", asks: []Question{GrantedEarly}},
			{scenario: "etcd-holder-in-minority", asks: []Question{GrantedEarly, FreedAfter}, variants: true},
			{scenario: "zookeeper-holder-in-minority", asks: []Question{TwoHolders}},
			{scenario: "postgres-holder-cut-off", asks: []Question{LateWrite, FreedAfter}},
			{scenario: "etcd-holder-cut-off", asks: []Question{LateWrite, FreedAfter}, locks: &scenarios.Selector{Traits: []string{backends.Token}}},
			{scenario: "etcd-holder-cut-off", asks: []Question{LateWrite, FreedAfter}, locks: &scenarios.Selector{Traits: []string{backends.Transaction}}},
			{scenario: "etcd-holder-cut-off", asks: []Question{LateWrite, FreedAfter}, locks: only("mariadb-session")},
			{scenario: "idempotency-key-retry", asks: []Question{LateWrite}},
			{scenario: "conditional-write-delayed", asks: []Question{LateWrite}},
			{scenario: "unique-claim-answer-lost", asks: []Question{LateWrite}},
			{scenario: "partitioned-consumer-cut-off", asks: []Question{LateWrite, FreedAfter}},
		}},
		{failover, "server fails over or restarts", []trialPlan{
			{scenario: "leader-dies", asks: []Question{GrantedEarly}, variants: true},
			{scenario: "redis-restarts", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "redis-restarts", asks: []Question{GrantedEarly, RegrantedAfter}, locks: only("partitioned", "postgres-async-commit-lease")},
			{scenario: "redis-failover", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "redis-sentinel-failover", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "redis-cluster-failover", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "postgres-synchronous-failover", asks: []Question{GrantedEarly, Tokens}},
			{scenario: "redlock-server-restarts", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "etcd-leader-dies", asks: []Question{GrantedEarly}},
			{scenario: "etcd-leader-changes", asks: []Question{Tokens}},
			{scenario: "postgres-lease-failover", asks: []Question{GrantedEarly, RegrantedAfter}},
			{scenario: "postgres-failover", asks: []Question{LateWrite, RegrantedAfter}, variants: true, standIn: true},
			{scenario: "postgres-restarts", asks: []Question{LateWrite, RegrantedAfter}},
			{scenario: "unique-claim-database-restarts", asks: []Question{LateWrite}},
		}},
		{power, "power fails", []trialPlan{
			{scenario: "power-failure", asks: []Question{GrantedEarly, Tokens}, locks: &scenarios.Selector{Traits: []string{backends.Lease}}},
			{scenario: "database-power-failure", asks: []Question{LateWrite}},
			{scenario: "unique-claim-power-failure", asks: []Question{LateWrite}},
		}},
	}
}

// backendFor returns the name of the backend that runs the scenario to judge a lock, or
// "" if the scenario does not suit the lock.
func (p trialPlan) backendFor(b backends.Backend, sc *scenarios.Scenario) string {
	isLock := len(b.Traits) > 0
	if !isLock && !slices.Contains(sc.For.Backends, b.Name) {
		return "" // a replacement for a lock can only be judged by scenarios that name it
	}
	locks := sc.For
	if p.locks != nil {
		locks = *p.locks
	}
	if locks.Includes(b.Name, b.Traits) {
		return b.Name
	}
	if i := slices.IndexFunc(sc.For.Backends, func(name string) bool { return isVariant(b, name) }); p.variants && i >= 0 {
		if p.standIn {
			return sc.For.Backends[i]
		}
		return b.Name
	}
	return ""
}

// isVariant reports whether a lock has the same traits as the named one and runs on the
// same software.
func isVariant(b backends.Backend, name string) bool {
	named, err := backends.Find(name)
	return err == nil && len(b.Traits) > 0 && slices.Equal(clientTraits(b), clientTraits(named)) && mainSoftware(b) == mainSoftware(named)
}

// clientTraits returns the traits of a lock that do not depend on how its servers are set up.
func clientTraits(b backends.Backend) []string {
	return slices.DeleteFunc(slices.Clone(b.Traits), func(t string) bool { return t == backends.Durable })
}

// mainSoftware returns the software of the first server that clients of a lock connect to, or
// "" if there is none.
func mainSoftware(b backends.Backend) string {
	if b.Servers == nil {
		return ""
	}
	all := b.Servers(backends.Options{})
	return all[slices.IndexFunc(all, func(s backends.Server) bool { return !s.Hidden })].Software
}
