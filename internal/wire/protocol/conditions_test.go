package protocol

import (
	"strings"
	"testing"
)

func TestConditionsOfStatements(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT 1 FROM users WHERE "users"."email" = $1 AND org IN (1, 2) LIMIT 1`:                              "email,org,…",
		`SELECT 1 FROM users WHERE LOWER("users"."login") = LOWER($1) AND deleted_at IS NULL ORDER BY a`:        "lower(login),deleted_at IS NULL",
		`select "p".* from (select * from "member" where "member"."organizationId" = $1) as "p" limit $2`:       "organizationId",
		`SELECT * FROM a JOIN b ON b.kind = 1, c WHERE a.id = c.a_id AND (a.name = 'x')`:                        "…,name",
		`SELECT 1 FROM users WHERE name = $1 OR email = $2`:                                                     "…",
		`SELECT 1 FROM a WHERE org = 1 AND (lower(ip) = $1 OR (mail = $2 AND b = 1)) AND NOT (c = 1) AND d = 1`: "org,…,d",
		`SELECT 1 FROM bookings WHERE room = 1 AND ends >= $1 AND id != 3 AND kind NOT IN (1) FOR UPDATE`:       "room,…",
		`UPDATE a SET state = 'done' WHERE id = 1 RETURNING state = 'x'`:                                        "id",
		`SELECT id FROM members WHERE members.name = $1 AND $2 = members.team_id`:                               "name,team_id",
		`SELECT id FROM members WHERE members.name = $1 AND members.active`:                                     "name,…",
		`SELECT id FROM members WHERE active AND name = $1`:                                                     "…,name",
		`SELECT id FROM members WHERE name = $1 AND active = true`:                                              "name,active,…",
		`SELECT id FROM members WHERE name = $1 AND active IS TRUE`:                                             "name,…",
		`SELECT id FROM members WHERE name = $1 AND data->>'kind' = $2`:                                         "name,…",
		`SELECT id FROM members WHERE name = $1 AND price * amount = 7 AND a = b`:                               "name,…",
		`SELECT id FROM members WHERE name = $1 AND state = ANY($2)`:                                            "name,state,…",
		`SELECT id FROM members WHERE name = $1 AND team IS DISTINCT FROM $2 AND b = 1`:                         "name,…,b",
		`SELECT id FROM members WHERE team IN (SELECT id FROM teams) AND name = $1`:                             "…,name",
		`SELECT EXISTS(SELECT 1 FROM members WHERE 1 = 1 AND true AND (name = $1 AND team IN ($2))) AS found`:   "name,team",
		`ALTER ROLE a PASSWORD 'x' WHERE secret = 1`:                                                            "",
	} {
		if got := strings.Join(pgQuery(sql).lastMessage().Facts.Sought.List(), ","); got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}

func TestTagsOfStatements(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT 1 FROM a /*action='create',file='%2Fapp%2Fsrc%2Fa.ts%3A12%3A5'*/`:         "/app/src/a.ts:12",
		"/*application:Shop,line:/app/models/a.rb:7:in `find'*/ SELECT 1 FROM a":          "/app/models/a.rb:7",
		`SELECT 1 FROM a /* 100% */ /*source_location='app/models/a.rb%3A3%3Ain%20x'*/`:   "app/models/a.rb:3",
		`SELECT 1 FROM a WHERE note = '/* private.py:1 */' /*controller='a',route='/a'*/`: "",
	} {
		if got := pgQuery(sql).lastMessage().Facts.Origin; got != want {
			t.Errorf("%s: got %q, want %q", sql, got, want)
		}
	}
}
