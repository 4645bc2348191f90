package destination

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFixedAddresses(t *testing.T) {
	s := Search{Dir: t.TempDir(), Env: []string{"BASE=http://shop.example", "PORT={port1}", "OWN=http://localhost:{port1}", "DEV=3000"}}
	if err := os.WriteFile(filepath.Join(s.Dir, "buy"), []byte("#!/bin/sh\ncurl \"${1:-$BASE}/a\"\n./buy $1"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, scripts := range map[string][]string{
		"shop.example": {
			"curl 'https://shop.example/a' -d b", "curl -u ada:$PASSWORD http://ada:b@shop.example", `curl "$BASE/$id"`, "echo a | /bin/curl shop.example/a -d @-",
			"curl $OWN && curl \\\n --url $BASE", "curl $OWN $BASE", "curl $BASE -d back=localhost:{port1}", "U=$BASE; timeout 5 wget -qO- ${U}/a",
			"http -a ada:$PASSWORD POST $BASE a=1", `a="$(curl $'http://shop.example')"`, "if true; then bash -ec 'curl $BASE'; fi", "./buy", "sh -e buy $BASE",
		},
		"localhost:3000": {"curl localhost:$DEV/a", "grpcurl -plaintext -d '{}' localhost:3000 shop.Cart/Buy", "curl localhost:${OTHER:-3000}"},
		":3000":          {"xh :3000/a"},
		"": {
			"curl localhost:$PORT/a", "curl http://localhost:${PORT:-3000}", "curl {api}/a $FROM_PREPARE/a", "grpcurl 127.0.0.1:{port2} shop.Cart/Buy",
			"curl -su ada:1234 -e $BASE -H 'Origin: http://shop.example' --data-raw $BASE $OWN >a.out/b # curl $BASE", "http :{port1}/a X-Count:3 url=$BASE",
			"curl --connect-to ::127.0.0.1:{port1} $BASE", "docker compose exec app curl localhost:8080", "./buy $OWN", "BASE=$OWN ./buy", "bash",
			"curl $OWN -d @- <<END\ncurl $BASE\nEND", `[ -n "$PORT" ] || PORT=3000; curl localhost:$PORT`, "echo curl $BASE",
		},
	} {
		for _, script := range scripts {
			if got := s.Fixed(script); got != want {
				t.Errorf("%s has %q, want %q", script, got, want)
			}
		}
	}
	if s.MayFetch = true; s.Fixed(`echo "TOKEN=$(curl $BASE)"; ./buy`) != "" || s.Fixed("curl $OWN; curl $BASE") == "" {
		t.Error("a preparation may fetch values from a fixed address, and nothing more")
	}
}
