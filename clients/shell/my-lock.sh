#!/usr/bin/env bash
# A correct lock on etcd, for `lockcheck run`. Replace the three functions lock_* with calls of your
# own lock. They return 0 for success, 1 for "certainly no effect", and 2 if nobody knows.
# shellcheck disable=SC1091,SC2034,SC2154 # adapter.sh shares variables with this file
. "$(dirname "$0")/adapter.sh"

name=my-lock version=1
# What the lock can do. Remove "token" if yours has no fencing token.
# Add "keepalive" if it renews its lease by itself. The protocol has more:
# https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md#capabilities
capabilities='["lease", "token"]'

declare -A revisions=()

# $urls are the servers of "backend" in lockcheck.yaml, and $ttl_ms is the lease to request.
lock_open() {
	server=${urls%% *} seconds=$(((ttl_ms + 999) / 1000))
}

# Tries once to take the lock $1.
lock_acquire() {
	local lease asked=${EPOCHREALTIME/[.,]/}
	encode "$1"
	etcd lease/grant "{'TTL': $seconds}" && take lease ID "$body" || return 2
	transaction "{'key': '$encoded', 'target': 'CREATE', 'create_revision': 0}" \
		"{'request_put': {'key': '$encoded', 'lease': '$lease'}}" || return
	if ((${EPOCHREALTIME/[.,]/} - asked >= seconds * 1000000)); then
		why='the lease was over when the answer came'
		return 2
	fi
	take token revision "$body"
	lease_ms=$((seconds * 1000)) revisions[$encoded]=$token
}

lock_release() {
	encode "$1"
	[ -n "${revisions[$encoded]}" ] || return 1
	local mine="{'key': '$encoded', 'target': 'CREATE', 'create_revision': ${revisions[$encoded]}}" # with mine='', this deletes anybody's lock
	unset -v "revisions[$encoded]"
	transaction "$mine" "{'request_delete_range': {'key': '$encoded'}}"
}

# The rest stands in for a library. Its JSON has ' in place of ". http_request and take are from adapter.sh.

# Makes the operation $2 if the condition $1 holds, and returns 1 if it does not.
transaction() {
	etcd kv/txn "{'compare': [$1], 'success': [$2]}" || return 2
	[[ $body == *'"succeeded"'* ]]
}

etcd() { http_request POST "$server/v3/$1" "${2//\'/\"}" && [ "$status" = 200 ]; }

# Sets $encoded to $1 in base64, without starting a program.
encode() {
	local LC_ALL=C digits=ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/ i bits
	encoded=''
	for ((i = 0; i < ${#1}; i += 3)); do
		printf -v bits '0x%02x%02x%02x' "'${1:i:1}" "'${1:i+1:1}" "'${1:i+2:1}"
		encoded+=${digits:bits>>18:1}${digits:bits>>12&63:1}${digits:bits>>6&63:1}${digits:bits&63:1}
	done
	case $((${#1} % 3)) in 1) encoded=${encoded%??}'==' ;; 2) encoded=${encoded%?}'=' ;; esac
}

serve
