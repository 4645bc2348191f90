package services

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/program"
	"github.com/lockcheck/lockcheck/internal/servers/serverstest"
	"github.com/lockcheck/lockcheck/internal/sys/shell"
	"github.com/lockcheck/lockcheck/reports"
)

func TestEachVariantGetsTheVerdictInTheGuide(t *testing.T) {
	serverstest.Long(t)
	page, err := os.ReadFile("../../../docs/choose.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := regexp.MustCompile("(?m)^\\| `([a-z-]+)` \\|.*\\| \\*\\*(.*)\\*\\*").FindAllStringSubmatch(string(page), -1)
	if len(rows) != 7 {
		t.Fatalf("docs/choose.md has %d variants, want 7", len(rows))
	}
	all := []subject{{"idempotency-key a b", "", reports.Violation, "Cause No lock"}}
	for _, row := range rows {
		if variant, verdict := row[1], row[2]; verdict == "Passed" {
			all = append(all, subject{variant, "", reports.Pass, `serial run\? Yes`})
		} else {
			all = append(all, subject{variant, "", reports.Violation, "Cause " + verdict})
		}
	}
	wallet := filepath.Join(t.TempDir(), "wallet")
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", wallet, "../../../examples/compose").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	judgeAll(t, "../../../../examples/compose/local.yaml", func(c *program.Config, name string) {
		variant, keys, _ := strings.Cut(name, " ")
		c.Command, c.Setup, c.Env = []string{wallet, "serve"}, shell.Quote(wallet)+" migrate", append(c.Env, "VARIANT="+variant)
		if one, other, ok := strings.Cut(keys, " "); ok {
			c.Requests = []string{c.Requests[0] + " key=" + one, c.Requests[0] + " key=" + other}
		}
	}, all)
}
