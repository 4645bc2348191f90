package contents

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

// redisValue is the value of a key. It has no dump if the key does not exist.
type redisValue struct {
	kind, dump string
	expiry
	items  []any
	fields map[string]expiry // of the fields of a hash that have their own
	groups string            // how far the groups of a stream have read
}

// expiry is zero for what does not expire.
type expiry struct {
	at   int64 // in the server's milliseconds; 1 for any time before Redis 7, which does not tell
	left time.Duration
}

// expiryOf defines the function in Lua that returns expiry.at of a key.
const expiryOf = `
	local function expiryOf(k)
		if redis.call('PTTL', k) < 0 then return 0 end
		local at = redis.pcall('PEXPIRETIME', k)
		return type(at) == 'number' and at or 1
	end`

// readKey returns the fields of a redisValue, as of one moment.
var readKey = redis.NewScript(expiryOf + `
	local k = KEYS[1]
	local kind, dump = redis.call('TYPE', k).ok, redis.call('DUMP', k) or ''
	local command = ({string = {'MGET', k}, hash = {'HGETALL', k}, list = {'LRANGE', k, 0, -1}, set = {'SMEMBERS', k},
		zset = {'ZRANGE', k, 0, -1, 'WITHSCORES'}, stream = {'XRANGE', k, '-', '+'}})[kind]
	local items, fields, groups = command and redis.call(unpack(command)) or {dump}, {}, {}
	if kind == 'stream' then -- a group that has entries to read or to acknowledge gets an entry of its own
		for _, group in ipairs(redis.call('XINFO', 'GROUPS', k)) do
			local name, pending, delivered = group[2], group[6], group[8]
			if pending > 0 or #redis.call('XRANGE', k, '(' .. delivered, '+', 'COUNT', 1) > 0 then
				table.insert(items, {name, {'unacknowledged', 'yes'}})
			end
			table.insert(groups, {name, delivered, redis.call('XPENDING', k, name)})
		end
	elseif kind == 'hash' then
		for i = 1, #items, 2 do
			local at = redis.pcall('HPEXPIRETIME', k, 'FIELDS', 1, items[i])[1]
			if not at then break end -- before Redis 7.4
			if at > 0 then table.insert(fields, {items[i], at, redis.call('HPTTL', k, 'FIELDS', 1, items[i])[1]}) end
		end
	end
	return {kind, dump, expiryOf(k), redis.call('PTTL', k), items, fields, groups}`)

func parseValue(f []any) redisValue {
	parseExpiry := func(f []any) (e expiry) {
		if e.at = f[0].(int64); e.at > 0 {
			e.left = time.Duration(max(f[1].(int64), 1)) * time.Millisecond
		}
		return e
	}
	v := redisValue{kind: f[0].(string), dump: f[1].(string), expiry: parseExpiry(f[2:]), items: f[4].([]any)}
	for _, field := range f[5].([]any) {
		if v.fields == nil {
			v.fields = map[string]expiry{}
		}
		v.fields[field.([]any)[0].(string)] = parseExpiry(field.([]any)[1:])
	}
	if groups := f[6].([]any); len(groups) > 0 {
		v.groups = fmt.Sprint(groups)
	}
	return v
}

// since compares v with was, the earlier value of the same key, and returns the changes.
func (v redisValue) since(was redisValue, key redisKey) (all []Change) {
	like := Change{Table: Pattern(key.name), Key: []string{KeyColumn, MemberColumn}, Expires: v.left+was.left > 0, Left: v.left, source: key}
	like.InStream = v.kind == "stream"
	match(like.Key, was.rows(key.name), v.rows(key.name), func(r Row) Row { return r }, func(before, after Row) {
		c, field := like, cmp.Or(before[MemberColumn], after[MemberColumn])
		old, own := was.fields[field], v.fields[field]
		if own.at != 0 && (v.left == 0 || own.left < v.left) || old.at != 0 && after == nil {
			c.Left = own.left
		}
		c.Old, c.New, c.Expires = before, after, c.Expires || old.at+own.at != 0
		if !maps.Equal(before, after) || old.at != own.at {
			all = append(all, c)
		}
	})
	// The order of a list and the state of a stream's groups are in no row.
	like.hidden = v.at == was.at
	if all == nil && (v.at != was.at || v.kind != was.kind || v.groups != was.groups || v.kind == "list" && !slices.Equal(v.items, was.items)) {
		return []Change{like.ofKey(key.name)}
	}
	return all
}

// rows returns a row for each field, member or entry.
func (v redisValue) rows(key string) (all []Row) {
	for i := 0; i < len(v.items) && v.dump != ""; i++ {
		item := fmt.Sprint(v.items[i])
		row := Row{KeyColumn: key, MemberColumn: item}
		switch v.kind {
		case "list", "set":
		case "zset":
			i++
			row["score"] = fmt.Sprint(v.items[i])
		case "hash":
			i++
			row[fieldColumn(item)] = fmt.Sprint(v.items[i])
		case "stream":
			entry := v.items[i].([]any)
			row[MemberColumn] = fmt.Sprint(entry[0])
			for field := range slices.Chunk(entry[1].([]any), 2) {
				row[fieldColumn(fmt.Sprint(field[0]))] = fmt.Sprint(field[1])
			}
		default:
			row = Row{KeyColumn: key, ValueColumn: item}
		}
		all = append(all, row)
	}
	if v.kind == "set" || v.kind == "hash" {
		slices.SortFunc(all, func(a, b Row) int { return strings.Compare(a[MemberColumn], b[MemberColumn]) })
	}
	return all
}

// fieldColumn names the column of a field, so that noise in one field does not hide the others.
func fieldColumn(field string) string {
	if field == KeyColumn || field == MemberColumn || Pattern(field) != field {
		return ValueColumn
	}
	return field
}
