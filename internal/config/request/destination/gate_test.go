package destination

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
)

func TestTheGatePassesOnlyRequestsForTheTest(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("needs curl")
	}
	t.Setenv("no_proxy", "localhost,127.0.0.1")
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(w, r.Host, r.RequestURI, r.FormValue("item"))
	}))
	defer own.Close()
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a request has left the test") }))
	defer other.Close()
	for _, flags := range []string{"-s", "-sp"} { // -p asks for a tunnel
		g, err := OpenGate(map[string]string{"port1": own.URL[strings.LastIndex(own.URL, ":")+1:]})
		if err != nil {
			t.Fatal(err)
		}
		curl := exec.Command("curl", flags, "-H", "Host: shop", "-d", "item=7", own.URL+"/a?b", other.URL, own.URL)
		curl.Env = g.Variables("")
		out, err := curl.Output()
		if stopped := g.Close(); string(out) != "shop /a?b 7\nshop / 7\n" || "http://"+stopped != other.URL {
			t.Errorf("curl %s prints %q (%v), and the gate has stopped %q", flags, out, err, stopped)
		}
	}
}
