package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockcheck/lockcheck/backends"
	"github.com/lockcheck/lockcheck/history"
	"github.com/lockcheck/lockcheck/internal/client"
	"github.com/lockcheck/lockcheck/internal/sys/execstop/stoptest"
)

// spoilt is a user's client with a correct Redis lock. Its arguments spoil it:
//
//	can=A,B      declares these capabilities instead of lease and renew
//	crash=F      exits after a network error in the operation F
//	crashlost    exits when it releases a lock that it has lost
//	typo=F,G     raises an error in these operations
//	seconds      states its lease in seconds
//	direct=URL   uses this server, after it has greeted the right one
//	del          releases anybody's lock
//	void         answers every release with ok
//	reconnect    opens a connection for each acquire
//	trusting     relies on a grant however late it comes
//	sleepy=D     takes this long for its first request to the resource
//	error=TEXT   logs TEXT, and gives it as the reason for refusals
//	number=FORM  prints each number in this form, in which N stands for its digits
//	bom          begins its output with a byte order mark
//	blank        ends its lines with CRLF, and adds empty ones
func spoilt() {
	l := &spoiltLock{words: map[string]string{"can": "lease,renew", "error": "busy"}, held: map[string]string{}}
	for _, arg := range os.Args[1:] {
		name, value, _ := strings.Cut(arg, "=")
		l.words[name] = value
	}
	fmt.Fprintln(os.Stderr, l.words["error"])
	if l.has("bom") {
		fmt.Print("\uFEFF")
	}
	for in := json.NewDecoder(os.Stdin); ; {
		var q client.Request
		if in.Decode(&q) != nil || q.F == "close" {
			return
		}
		r, err := l.serve(q)
		r.ID, r.Type = q.ID, history.OK
		switch {
		case backends.IsFailed(err):
			r.Type, r.Error = history.Fail, l.words["error"]
		case err != nil && l.lists("crash", q.F):
			crash("network error in " + q.F)
		case err != nil:
			r.Type, r.Error = history.Info, err.Error()
		}
		l.print(r)
	}
}

func (l *spoiltLock) print(r client.Response) {
	line, _ := json.Marshal(r)
	if l.has("number") {
		line = regexp.MustCompile(`":(\d+)`).ReplaceAll(line, []byte(`":`+strings.ReplaceAll(l.words["number"], "N", "${1}")))
	}
	if l.has("blank") {
		line = append(line, "\r\n\r\n "...)
	}
	fmt.Printf("%s\n", line)
}

// crash ends the program as Node does.
func crash(why string) {
	fmt.Fprintf(os.Stderr, "Error: %s\n    at main (lock.js:1:1)\n\nNode.js v20.20.2\n", why)
	os.Exit(1)
}

type spoiltLock struct {
	words, held map[string]string
	server      string
	ttl         int64
	conn        net.Conn
}

func (l *spoiltLock) has(word string) bool {
	_, ok := l.words[word]
	return ok
}

func (l *spoiltLock) lists(word, item string) bool {
	return slices.Contains(strings.Split(l.words[word], ","), item)
}

func (l *spoiltLock) serve(q client.Request) (r client.Response, err error) {
	const ifOwn = `EVAL "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call(%s) end return 0" 1 %s %q`
	if l.lists("typo", q.F) {
		return r, errors.New("a typo in " + q.F)
	}
	if l.lists("can", client.CanLease) {
		r.TTL = l.ttl
	}
	if l.has("seconds") {
		r.TTL = max(1, l.ttl/1000)
	}
	switch q.F {
	case "open":
		l.server, l.ttl = q.Servers[0].URL, q.TTL
		if err = l.redis("PING"); l.has("direct") {
			l.server, l.conn = l.words["direct"], nil
		}
		return client.Response{Protocol: client.Version, Name: "spoilt", Capabilities: strings.Split(l.words["can"], ",")}, err
	case history.Acquire:
		return r, l.acquire(q)
	case history.Renew:
		return r, l.redis(ifOwn, fmt.Sprint("'pexpire',KEYS[1],", l.ttl), q.Key, l.held[q.Key])
	case history.Release:
		if l.has("del") {
			return r, l.redis("DEL %s", q.Key)
		}
		err = l.redis(ifOwn, "'del',KEYS[1]", q.Key, l.held[q.Key])
		if backends.IsFailed(err) && l.has("crashlost") {
			crash("released a lost lock")
		}
		if backends.IsFailed(err) && l.has("void") {
			err = nil
		}
		return r, err
	}
	nap, _ := time.ParseDuration(l.words["sleepy"])
	delete(l.words, "sleepy")
	time.Sleep(nap)
	body, err := client.AskResource(context.Background(), http.DefaultClient, map[string]string{history.Read: "GET", history.Write: "POST"}[q.F], q.URL)
	r.Value, _ = json.Marshal(body)
	return r, err
}

func (l *spoiltLock) acquire(q client.Request) error {
	if l.has("reconnect") && l.conn != nil {
		l.conn.Close()
		l.conn = nil
	}
	_, err := backends.Poll(context.Background(), time.Duration(q.Wait)*time.Millisecond, func(context.Context) (g backends.Grant, err error) {
		value, asked := rand.Text(), time.Now()
		if err := l.redis("SET %-10s %s NX PX %d", q.Key, value, l.ttl); err != nil { // all keys give requests of one size
			return g, err
		}
		l.held[q.Key] = value
		if time.Since(asked).Milliseconds() >= l.ttl && !l.has("trusting") {
			err = errors.New("the grant came too late")
		}
		return g, err
	})
	return err
}

// redis sends an inline command. The error is ErrBusy if the command had no effect.
func (l *spoiltLock) redis(format string, args ...any) (err error) {
	if l.conn == nil {
		u, _ := url.Parse(l.server)
		if l.conn, err = net.Dial("tcp", u.Host); err != nil {
			return err
		}
		if err := l.redis("SELECT 0"); err != nil {
			return err
		}
	}
	fmt.Fprintf(l.conn, format+"\r\n", args...)
	reply, err := bufio.NewReader(l.conn).ReadString('\n')
	switch {
	case err != nil:
		l.conn = nil
	case reply[0] != '+' && reply != ":1\r\n":
		err = backends.ErrBusy
	}
	return err
}

// A client that only greets our server is not hit by any fault there.
func TestAClientOfAnotherServerProvesNothing(t *testing.T) {
	for _, args := range [][]string{{"run", "redis-restarts"}, {"run", "cut-holder"}, {"verify", "no-fault"}} {
		_, db := stoptest.Redis(t, nil)
		args = append(args, "--backend", "redis", "--ttl", "5s", "--client", "spoilt direct=redis://"+db.Options().Addr, "--out", t.TempDir())
		expect(t, args, exitInconclusive, "no client used the servers")
	}
}

// A server that refuses the lock's commands has not broken the lock.
func TestAnErrorOfTheSetUpIsNoViolation(t *testing.T) {
	_, db := stoptest.Redis(t, nil)
	if err := db.Do(t.Context(), "ACL", "SETUSER", "default", "-set").Err(); err != nil {
		t.Fatal(err)
	}
	args := []string{"run", "contention", "--backend", "redis", "--ttl", "200ms", "--endpoints", "redis://" + db.Options().Addr, "--out", t.TempDir()}
	expect(t, args, exitInconclusive, "NOPERM")
}
