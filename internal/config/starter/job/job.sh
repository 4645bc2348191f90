#!/bin/sh
# A correct job, for `lockcheck run`: under a lock on etcd, it writes the next invoice number into
# the file $1. To test your own job, name it under "program" in lockcheck.yaml, and delete this file.
set -eu

# The JSON of these functions has ' in place of ".
etcd() { curl -fsS --noproxy '*' --max-time 5 "$ETCD_URL/v3/$1" -d "$(echo "$2" | tr "'" '"')"; }
transaction() { etcd kv/txn "{'compare': [$1], 'success': [$2]}" | grep '"succeeded"'; }
field() { sed -n "s/.*\"$1\": *\"\([^\"]*\)\".*/\1/p"; }
lock=bG9jaw== counter=Y291bnRlcg== # "lock" and "counter" in base64

lease=$(etcd lease/grant "{'TTL': 2}" | field ID)
free="{'key': '$lock', 'target': 'CREATE', 'create_revision': 0}"
granted=$(transaction "$free" "{'request_put': {'key': '$lock', 'lease': '$lease'}}") || {
	echo 'did not get the lock'
	exit 1
}
trap 'etcd lease/revoke "{\"ID\": \"$lease\"}" >/dev/null' EXIT

stored=$(etcd kv/range "{'key': '$counter'}")
last=$(echo "$stored" | field value | base64 -d)
next=$((${last:-0} + 1))

# The lease may have ended by now, so etcd checks the lock with the write. With mine='', two invoices get one number.
mine="{'key': '$lock', 'target': 'CREATE', 'create_revision': $(echo "$granted" | field revision)}"
transaction "$mine" "{'request_put': {'key': '$counter', 'value': '$(echo $next | base64)'}}" >/dev/null || {
	echo 'lost the lock'
	exit 1
}
echo $next >>"$1"
