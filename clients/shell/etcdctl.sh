#!/bin/bash
# Tests `etcdctl lock`, a process that holds the lock for as long as it runs.
# It needs bash, jq, curl and etcdctl.
export ETCDCTL_API=3
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
holder='' token='' key=''

# jq ends before its line is written, so that a fault only freezes the process that
# holds the lock.
line() { local l; l=$(jq -cn "$@") && printf '%s\n' "$l"; }
answer() { line --argjson id "$id" "{id: \$id} + $1"; }
say() { line --argjson id "$id" --arg type "$1" --arg error "$2" '{id: $id, type: $type, error: $error}'; }

# hold runs etcdctl in the background, and sends a loss notice if it ends by itself.
hold() {
	etcdctl --endpoints "$endpoints" -w fields lock --ttl "$ttl" "$key" >"$dir/out" &
	echo $! >"$dir/pid"
	wait $!
	rm -f "$dir/pid" # another process may get that number
	[ ! -e "$dir/held" ] || line --arg key "$key" '{f: "lost", key: $key}'
	rm -f "$dir/held"
}

# contended reports whether another client has a key as well.
contended() {
	local count
	count=$(etcdctl --endpoints "$endpoints" -w fields get --prefix --keys-only "$key/" | sed -n 's/^"Count" : //p')
	[ "${count:-0}" -gt 1 ]
}

# acquire waits up to $1 milliseconds until etcdctl holds the lock. etcdctl cannot try
# just once. For a single try, acquire waits for half a second, and longer as long as
# no other client has a key.
acquire() {
	rm -f "$dir"/*
	mkfifo "$dir/out"
	hold &
	holder=$!
	exec 4<>"$dir/out" # both ways, so that opening does not wait
	local wait=$(( $1 > 500 ? $1 : 500 )) name value
	local now=$(date +%s%3N) left
	local end=$(( now + wait )) limit=$(( now + 10000 ))
	token=''
	while now=$(date +%s%3N); do
		if [ "$now" -ge "$end" ]; then
			[ "$1" -eq 0 ] && [ "$now" -lt "$limit" ] && kill -0 "$holder" 2>/dev/null && ! contended || break
			end=$(( now + 100 ))
		fi
		left=$(( end - now ))
		IFS=' :' read -r -t "$(printf '%d.%03d' $(( left / 1000 )) $(( left % 1000 )))" name value <&4 || continue
		end=$(( $(date +%s%3N) + 5000 )) # etcdctl prints only when it holds the lock, so the rest follows
		[ "$name" != '"CreateRevision"' ] || token=$value
		if [ "$name" = '"Count"' ]; then
			: >"$dir/held"
			[ -e "$dir/pid" ] || break # it ended too early for a loss notice
			answer "{type: \"ok\", token: $token, lease_ms: $(( ttl * 1000 ))}"
			return
		fi
	done
	finish && say fail 'held by another' || say info 'etcdctl did not end in order'
}

# finish makes etcdctl give up the lock, or its place in the queue. A background job
# ignores SIGINT until it handles signals, which etcdctl does only once it has a session.
finish() {
	rm -f "$dir/held"
	kill -TERM "$(cat "$dir/pid" 2>/dev/null)" 2>/dev/null || return 1
	wait "$holder"
	token=''
}

while IFS= read -r line; do
	IFS=$'\t' read -r id f wait ttl_ms url < <(jq -r '[.id, .f, .wait_ms // 0, .ttl_ms // 0, .url] | @tsv' <<<"$line")
	case $f in
	open)
		endpoints=$(jq -r '[.servers[].url] | join(",")' <<<"$line")
		ttl=$(( (ttl_ms + 999) / 1000 ))
		version=$(etcdctl version | sed -n 's/etcdctl version: //p')
		answer "{type: \"ok\", protocol: 1, name: \"etcdctl lock\", version: \"$version\", capabilities: [\"wait\", \"token\", \"lease\", \"lost\", \"keepalive\"]}"
		;;
	acquire)
		if [ -e "$dir/held" ]; then
			answer '{type: "fail", sent: false, error: "this client holds one lock at a time"}'
			continue
		fi
		key=$(jq -r .key <<<"$line")
		acquire "$wait"
		;;
	release)
		if [ -e "$dir/held" ] && [ "$key" = "$(jq -r .key <<<"$line")" ] && finish; then answer '{type: "ok"}'; else say fail 'not held'; fi
		;;
	write)
		[ -z "$token" ] || url="$url&token=$token"
		status=$(curl -s -X POST -o "$dir/body" -w '%{http_code}' --max-time 5 "$url")
		result=$?
		case $result/$status in
		0/200) answer "{type: \"ok\"${token:+, token: $token}}" ;;
		0/409) say fail "$(cat "$dir/body")" ;;
		7/*) say fail 'no connection to the resource' ;;
		*) say info "curl $result, status $status" ;;
		esac
		;;
	read)
		if body=$(curl -sf --max-time 5 "$url" && echo .); then
			line --argjson id "$id" --arg value "${body%.}" '{id: $id, type: "ok", value: $value}'
		else
			say info 'the resource did not answer'
		fi
		;;
	close)
		answer '{type: "ok"}'
		break
		;;
	*)
		say fail "cannot $f"
		;;
	esac
done
# A client that closes while it holds the lock is gone, and its lease ends by itself.
[ -e "$dir/pid" ] && rm -f "$dir/held" && kill -KILL "$(cat "$dir/pid")" 2>/dev/null
exit 0
