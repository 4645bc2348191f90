package protocol

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func mentions(messages []Message, text string) bool {
	return slices.ContainsFunc(messages, func(m Message) bool {
		return strings.Contains(strings.ToLower(m.Name+m.Text+m.Shape+m.Answers), text)
	})
}

func TestConversationsKeepNoSecret(t *testing.T) {
	for _, c := range conversations(t, "*") {
		if messages, _ := c.decode(t); mentions(messages, secret) {
			t.Errorf("the secret is in %+v", messages)
		}
	}
}

// Not even a hash may depend on a credential, since a weak one could be guessed from it.
func TestCredentialsMakeNoDifference(t *testing.T) {
	for _, group := range []struct {
		send      func(string) conversation
		templates []string
	}{
		{redis, []string{
			"AUTH %s", "auth app %s", "HELLO 3 AUTH app %s SETNAME a", "MIGRATE h 1 k 0 5 AUTH %s", "MIGRATE h 1 k 0 5 AUTH2 app %s",
			"CONFIG SET requirepass %s", "ACL SETUSER app on >%s", "SENTINEL SET m auth-pass %s", "SET k %s NX", "SET k v IFEQ %s",
			"EVAL s 1 k %s", "EVAL s 0 %s", "EVAL s -1 %s", "PING %s", "MODULE.LOGIN %s",
		}},
		{func(line string) conversation { return conversation{client(line + "\r\n")} }, []string{"AUTH %s", `SET k "a %s" NX`}},
		{pgQuery, []string{
			`ALTER ROLE a PASSWORD '%s'`, `ALTER ROLE a PASSWORD 'a''%s'`, `ALTER ROLE a PASSWORD E'a\' FROM %s'`,
			`ALTER ROLE a PASSWORD U&'%s'`, "ALTER ROLE a PASSWORD 'a'\n'%s'", `ALTER ROLE a PASSWORD $$;USE %s$$`,
			`ALTER ROLE a PASSWORD $x$ $$;USE %s$x$`, `ALTER ROLE a PASSWORD "%s"`, `ALTER ROLE a PASSWORD %s`,
			`ALTER ROLE a PASSWORD ';USE %s`, `DO $$ BEGIN ALTER ROLE a PASSWORD '%s'; END $$`, `SELECT dblink('password=%s')`,
			`SELECT 'a\', ' FROM %s'`, `SELECT /* /* */ FROM %s */ 2`, "SELECT 2 -- FROM %s", `SET app.key = '%s'`, `COPY t FROM '%s'`,
		}},
		{mysqlQuery, []string{
			`CREATE USER a IDENTIFIED BY '%s'`, `CREATE USER a IDENTIFIED BY "a\";USE %s"`, `CREATE USER a IDENTIFIED BY 'a'';USE %s'`,
			"CREATE USER a IDENTIFIED BY `%s`", `SET PASSWORD = PASSWORD('%s')`, `SET PASSWORD = _utf8"%s"`, `SELECT 2 # FROM %s`,
			`/*!50000 SET PASSWORD = '*/ USE %s' */`, `CHANGE MASTER TO MASTER_PASSWORD='%s'`,
		}},
		{func(value string) conversation {
			return pgSession(client(pgFrames(&pgproto3.PasswordMessage{Password: value}, &pgproto3.Parse{Query: "SELECT f($1)"},
				&pgproto3.Bind{Parameters: [][]byte{[]byte(value)}}, &pgproto3.Execute{}, &pgproto3.Sync{})))
		}, []string{"%s"}},
		{func(body string) conversation { return mysqlSession(client(mysqlPacket(0, body))) }, []string{"\x11app\x00\x07%s"}},
		{func(line string) conversation { return httpRequest(line) }, []string{
			"GET /k?token=%s", "GET /k?%s", "GET http://app:%s@host/k", "GET /k;session=%s", "GET /token/%s", "GET /bot12345:AA%s/k",
		}},
		{func(header string) conversation { return httpRequest("GET /k", header) }, []string{"Authorization: Bearer %s", "Cookie: a=%s"}},
		{func(value string) conversation {
			return h2Session(client(h2Headers(1, true, ":method", "GET", ":path", "/k?token="+value, "authorization", value)))
		}, []string{"%s"}},
		{func(data string) conversation { return zkSession(zkCreate(1, "/k", data)) }, []string{"%s"}},
		{zkLogin, []string{"app:%s"}},
		{func(body string) conversation { return grpcCall("/etcdserverpb.Auth/Authenticate", body) }, []string{"\x0a\x01a\x12\x07%s"}},
	} {
		for _, template := range group.templates {
			got, outcome := group.send(fmt.Sprintf(template, secret)).decode(t)
			other, _ := group.send(fmt.Sprintf(template, "letmein")).decode(t)
			if len(got) == 0 || !slices.Equal(got, other) {
				t.Errorf("%q is %s and gives %+v, but %+v with another secret", template, outcome, got, other)
			}
		}
	}
}
