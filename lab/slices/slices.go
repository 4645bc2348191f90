package main

import (
	"fmt"
	"slices"
)

// area is a kind of check in the gate.
type area string

const (
	locks      area = "locks"
	programs   area = "programs"
	scripts    area = "scripts"
	containers area = "containers"
	claims     area = "claims"
	docs       area = "docs"
	race       area = "race"
	rest       area = "rest"
	catalogue  area = "catalogue"
)

// slice is a part of the gate that takes at most 25 minutes on two cores.
type slice struct {
	area area
	args []string // of make
}

// gate has all slices. If one grows too long, raise the number of its area's parts, or move a lock of the catalogue.
var gate = slices.Concat(
	inParts(locks, 18),
	inParts(programs, 2),
	inParts(scripts, 2),
	inParts(containers, 1),
	[]slice{
		{claims, []string{"claims"}},
		{docs, []string{"try-docs", "try-install", "screenshots"}},
		{race, []string{"race"}},
	},
	inParts(rest, 1),
	ofCatalogue(
		"go-redis redislock redsync rueidislock redis-py pottery python-redis-lock python-redis-lock-auto-renewal",
		"advisory-lock goose pgx psycopg2 redlock sesame-redlock",
		"ioredis redis-semaphore redis-semaphore-permits redis-py-asyncio",
		"bullmq consul mongodb-lock pottery-asyncio",
		"client-go",
		"etcdctl",
		"etcd etcd-read-write kazoo",
		"kazoo-read-write",
		"curator curator-leader-latch curator-semaphore",
		"curator-read-write",
		"redisson redisson-semaphore",
		"redisson-fair redisson-fenced",
		"redisson-read-write",
		"shedlock spring-integration-jdbc",
		"shedlock-client-clock spring-integration-redis",
		"shedlock-redis kazoo-semaphore",
	),
)

// inParts divides the Go tests of an area. serverstest.Gate decides to which part a test belongs.
func inParts(a area, parts int) (all []slice) {
	for part := 1; part <= parts; part++ {
		all = append(all, slice{a, []string{"gate-" + string(a), fmt.Sprintf("PART=%d/%d", part, parts)}})
	}
	return all
}

// ofCatalogue returns a slice for each list of locks.
func ofCatalogue(lists ...string) (all []slice) {
	for _, names := range lists {
		all = append(all, slice{catalogue, []string{"catalogue", "LIBRARIES=" + names}})
	}
	return all
}
