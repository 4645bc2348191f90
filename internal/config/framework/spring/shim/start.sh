#!/usr/bin/env bash
# usage: start.sh OUTPUT PORT [OPTION...]
#
# Starts a copy of the application that prepare.sh has put into OUTPUT. Only the first copy on a new
# database gets the options, which create the tables and the seed data. The other copy waits for it.
set -eu
application=$1/application port=$2
shift 2
first=$LOCKCHECK_DIR/first-copy

if mkdir "$first" 2>/dev/null; then
	{
		until (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null; do sleep 0.2; done
		touch "$first/listens"
	} &
else
	set --
	until [ -e "$first/listens" ]; do sleep 0.2; done
fi

launcher=$(sed -n 's/^Main-Class: \([[:alnum:].]*\).*/\1/p' "$application/META-INF/MANIFEST.MF")
# The two options of the JVM shorten its start. MockMvc's requests have no context path.
exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UseG1GC -XX:-UseParallelGC -XX:-UseZGC -cp "$application" "$launcher" \
	--server.address=127.0.0.1 --server.port="$port" --server.servlet.context-path= "$@"
