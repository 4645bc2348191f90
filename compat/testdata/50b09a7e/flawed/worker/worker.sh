# A worker with one race: it reads an item without claiming it, and then finishes the item in one step.
while sleep 0.1; do
	item=$(redis-cli -u "$REDIS_URL" LINDEX queue 0)
	[ -z "$item" ] || redis-cli -u "$REDIS_URL" EVAL 'redis.call("LPOP", KEYS[1]) return redis.call("RPUSH", KEYS[2], ARGV[1])' 2 queue sent "$item"
done
