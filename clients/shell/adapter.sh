# lockcheck's client protocol for locks in bash. Copy this file next to your
# adapter, which sources it and ends with `serve`. It needs only bash 5. See
# https://github.com/lockcheck/lockcheck/blob/main/docs/client-protocol.md.
#
# The adapter sets name, version and capabilities, such as '["wait", "lease"]', and
# defines these functions:
#
#   lock_open             connect; $urls are the servers, $ttl_ms is the lease to request
#   lock_acquire KEY MS   take the lock within MS milliseconds; 0: try once
#   lock_release KEY      give it up
#   lock_renew KEY, lock_check KEY    if capabilities name them
#
# They return 0 for success, and 1 if the operation certainly had no effect: another
# client holds the lock, or this one no longer does. Any other status means that nobody
# knows. $why may give a reason. lock_acquire and lock_renew may set token, lease_ms and
# valid_ms. Their output goes to standard error.
#
# The adapter may set production_ttl_ms to the lease that the lock has in production.
#
# This file starts no other program: that would make a suite ten times as slow, and such a
# program would not have the clock that lockcheck gives to the client.
if [ "${BASH_VERSINFO[0]}" -lt 5 ]; then
	echo "error: this is bash $BASH_VERSION: install bash 5 or later (macOS: brew install bash)" >&2
	exit 1
fi
declare -A tokens=()

# Answers go to a copy of standard output, so that stray output cannot reach it.
# Background processes must not keep it open.
exec {answers}>&1 1>&2
trap : PIPE # a broken connection must not end the client

# http_request METHOD URL [BODY] sets $body to the answer, and $status to its status. It returns 1 if
# no connection was made, and 2 if no complete answer came within 5 seconds.
http_request() {
	local LC_ALL=C address=${2#*//} path host socket reply length=$'\n''content-length: *([0-9]+)'
	path=/${address#*/} address=${address%%/*} status='' body=''
	host=${address%:*} why="no connection to $address"
	exec {socket}<>"/dev/tcp/${host//[][]/}/${address##*:}" || return 1
	printf '%s %s HTTP/1.0\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s' "$1" "$path" "$address" "${#3}" "$3" >&$socket
	IFS= read -r -d '' -t 5 -u $socket reply
	(($? == 1)) || reply='' # only the end of the connection gives 1
	exec {socket}>&-
	why="no complete answer from $address"
	[[ $reply == HTTP/*$'\r\n\r\n'* ]] || return 2
	status=${reply:9:3} body=${reply#*$'\r\n\r\n'}
	[[ ${reply,,} =~ $length ]] && ((${#body} < BASH_REMATCH[1])) && return 2
	why=''
}

# ask sends a write or a read to the resource, as the protocol requires.
ask() {
	local status
	http_request "$1" "$2" || return
	why="status $status: $body"
	case $status in
	200) return 0 ;;
	409) return 1 ;;
	*) return 2 ;;
	esac
}

# take VARIABLE NAME JSON sets the variable to the first field of that name, a string or a whole
# number, or to nothing. It returns 1 if there is no such field.
take() {
	local LC_ALL=C field='": *("(([^"\\]|\\.)*)"|(-?[0-9]+))'
	printf -v "$1" ''
	[[ $3 =~ \"$2$field ]] || return 1
	# shellcheck disable=SC2059 # a format has the same escapes as JSON
	printf -v "$1" -- "${BASH_REMATCH[2]//%/%%}${BASH_REMATCH[4]}"
}

# add_text NAME VALUE and add_json NAME VALUE add a field to the answer, the latter only if it has a value.
add_text() {
	local text=${2//\\/\\\\}
	text=${text//\"/\\\"} text=${text//$'\n'/\\n} text=${text//$'\t'/\\t} text=${text//$'\r'/\\r}
	fields+=",\"$1\":\"${text//[[:cntrl:]]/ }\""
}
add_json() { [ -z "$2" ] || fields+=",\"$1\":${2//$'\n'/ }"; }

add_grant() {
	add_json token "$token"
	add_json lease_ms "$lease_ms"
	add_json valid_ms "$valid_ms"
}

# answer writes the answer according to $1, the status of a function.
answer() {
	local type=ok
	if [ "$1" != 0 ]; then
		fields='' type=info
		[ "$1" != 1 ] || type=fail why=${why:-no}
		add_text error "${why:-status $1}"
	fi
	printf '{"id":%s,"type":"%s"%s}\n' "$id" $type "$fields" >&$answers
}

can() { [[ $capabilities == *\"$1\"* ]] || ! why="cannot $1"; }

# perform serves the request in $line, and adds the fields of its answer.
perform() {
	local key url wait
	take key key "$line"
	take url url "$line"
	case $f in
	open)
		local rest=$line
		while take url url "$rest"; do urls+=${urls:+ }$url rest=${rest#*\"url\":}; done
		take ttl_ms ttl_ms "$line" || ttl_ms=0
		lock_open || return
		add_json protocol 1
		add_text name "$name"
		add_text version "$version"
		add_json capabilities "${capabilities:-[]}"
		add_json production_ttl_ms "${production_ttl_ms:-}"
		;;
	acquire)
		take wait wait_ms "$line"
		lock_acquire "$key" "${wait:-0}" || return
		tokens["=$key"]=$token
		add_grant
		;;
	release)
		unset -v "tokens[=\$key]"
		lock_release "$key"
		;;
	renew) can renew && lock_renew "$key" && add_grant ;;
	check)
		can check || return
		lock_check "$key"
		case $? in
		0) add_json value true ;;
		1) add_json value false ;;
		*) return 2 ;;
		esac
		;;
	write)
		token=${tokens["=$key"]}
		ask POST "$url${token:+&token=$token}" && add_json token "$token"
		;;
	read) ask GET "$url" && add_text value "$body" ;;
	close) ;;
	*) ! why="cannot $f" ;;
	esac
}

serve() {
	local line id f fields why body token lease_ms valid_ms urls='' ttl_ms
	while IFS= read -r line; do
		fields='' why='' body='' token='' lease_ms='' valid_ms=''
		take id id "$line"
		take f f "$line"
		perform
		answer $?
		[ "$f" != close ] || return 0
	done
}
