# As in the manual's example for one server, KeyMajority is 1 and NoLoopTracking is on.
summary: rueidis's Locker
manual: https://github.com/redis/rueidis/tree/main/rueidislock
ecosystem: go
package: github.com/redis/rueidis
driver: true
version: 1.0.80
adapter: [../../go/rueidislock/main.go]
backends: [redis, redis-aof-*]
lease: 5s # KeyValidity
