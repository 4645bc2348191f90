#!/usr/bin/env bash
# The scripted lock of TestAllKitsAnswerTheSameExamples.
# shellcheck disable=SC1091,SC2034,SC2154 # the kit reads and sets the variables
. shell/adapter.sh
name=examples version=1 capabilities='["token", "lease", "check"]' production_ttl_ms=30000

lock_open() { held=$urls; }
lock_acquire() {
	[ "$1" != busy ] || return 1
	held=$1 token=$2 lease_ms=$ttl_ms
}
lock_check() { [ "$1" = "$held" ]; }
lock_release() {
	why=$1
	return 2
}
serve
