package announce

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func filtered(routes map[string]string, data string, chunk int) string {
	f := NewRoutes([]string{"10.0.0.7"}, func(address string) (string, bool) {
		to, ok := routes[address]
		return to, ok
	}).NewFilter()
	var out []byte
	for part := range slices.Chunk([]byte(data), chunk) {
		out = append(out, f.Down(part)...)
		clear(part) // the proxy uses its buffer again
	}
	return string(out)
}

func bulk(texts ...string) (all string) {
	for _, text := range texts {
		all += fmt.Sprintf("$%d\r\n%s\r\n", len(text), text)
	}
	return all
}

// replies returns replies that name a server, in the forms of Redis 7.
func replies(host, port string) map[string]string {
	return map[string]string{
		"GET-MASTER-ADDR-BY-NAME": "*2\r\n" + bulk(host, port),
		"MASTERS":                 "*1\r\n*8\r\n" + bulk("name", "m", "ip", host, "port", port, "last-ping-reply", "6379"),
		"REPLICAS in RESP 3":      "*1\r\n%3\r\n" + bulk("name", host+":"+port, "master-host", host, "master-port", port),
		"+switch-master":          ">3\r\n" + bulk("message", "+switch-master", "m 10.0.0.7 6380 "+host+" "+port),
		"MOVED":                   "-MOVED 6379 " + host + ":" + port + "\r\n",
		"SLOTS":                   "*1\r\n*3\r\n:0\r\n:6379\r\n*2\r\n" + bulk(host) + ":" + port + "\r\n",
		"SHARDS":                  "*8\r\n" + bulk("port") + ":" + port + "\r\n" + bulk("ip", host, "endpoint", host, "role", "master"),
		"NODES":                   bulk("id " + host + ":" + port + "@16379 master - 0 0 1 connected 0-6379\n"),
		"INFO":                    bulk("master_host:" + host + "\r\nmaster_port:" + port + "\r\nslave0:ip=" + host + ",port=" + port + ",offset=6379"),
		"after a long value":      "*2\r\n$-1\r\n" + bulk(strings.Repeat("x", mostHeld+1)) + "*2\r\n" + bulk(host, port),
	}
}

var toProxy = map[string]string{"10.0.0.7:6379": "127.0.0.1:40001"}

func TestEachAnnouncedAddressLeadsToTheProxy(t *testing.T) {
	want := replies("127.0.0.1", "40001")
	for name, reply := range replies("10.0.0.7", "6379") {
		for _, chunk := range []int{1, 7, len(reply)} {
			if got := filtered(toProxy, reply, chunk); got != want[name] {
				t.Errorf("%s, in chunks of %d: got %.200q", name, chunk, got)
			}
		}
	}
}

func TestAShardsHostNameGivesWayToTheProxy(t *testing.T) {
	reply := "%4\r\n" + bulk("port") + ":6379\r\n" + bulk("ip", "10.0.0.7", "endpoint", "a.example", "hostname", "a.example")
	want := "%4\r\n" + bulk("port") + ":40001\r\n" + bulk("ip", "127.0.0.1", "endpoint", "127.0.0.1", "hostname", "a.example")
	if got := filtered(toProxy, reply, 7); got != want {
		t.Errorf("got %q", got)
	}
}

func TestOtherBytesPassUnchanged(t *testing.T) {
	for _, data := range []string{
		":6379\r\n", bulk("10.0.0.7") + ":6379\r\n", bulk("110.0.0.7:6379", "10.0.0.7:63790"), "*0\r\n*-1\r\n_\r\n",
		"\x16\x03\x03" + bulk("10.0.0.7:6379"), "*2\r\n:1\r\n$?\r\n;1\r\nx",
	} {
		if got := filtered(toProxy, data, 3); got != data {
			t.Errorf("%q became %q", data, got)
		}
	}
}

func FuzzFilter(f *testing.F) {
	for _, reply := range replies("10.0.0.7", "6379") {
		f.Add(reply[:min(len(reply), 200)])
	}
	f.Fuzz(func(t *testing.T, data string) {
		if got := filtered(nil, data, 5); !strings.HasPrefix(data, got) {
			t.Errorf("without routes, %q became %q", data, got)
		}
		if whole, bytewise := filtered(toProxy, data, len(data)+1), filtered(toProxy, data, 1); whole != bytewise {
			t.Errorf("%q became %q or %q", data, whole, bytewise)
		}
	})
}
