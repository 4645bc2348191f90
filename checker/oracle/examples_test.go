package oracle

import (
	"go/ast"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/checker"
	"github.com/lockcheck/lockcheck/internal/check/spec"
)

// examples returns the histories in the comments of the specification's functions, by function.
func examples(t *testing.T) map[string][]string {
	all := map[string][]string{}
	files, _ := filepath.Glob("../../internal/check/spec/*.go")
	for _, name := range files {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok {
				continue
			}
			for _, block := range new(comment.Parser).Parse(f.Doc.Text()).Content {
				if code, ok := block.(*comment.Code); ok {
					all[f.Name.Name] = append(all[f.Name.Name], code.Text)
				}
			}
		}
	}
	return all
}

func TestEachExampleOfTheSpecificationBreaksItsRule(t *testing.T) {
	rules := map[string][]spec.Rule{
		"overlaps": {spec.Overlap}, "heldWhileCut": {spec.HeldWhileCut}, "usedUp": {spec.UsedUp},
		"unnoticedLosses": {spec.UnnoticedLoss}, "expiredGrants": {spec.ExpiredGrant}, "overOnArrival": {spec.OverOnArrival},
		"brokenLeases": {spec.BrokenLease}, "tokenOrder": {spec.TokenOrder}, "foreignReleases": {spec.ForeignRelease},
		"staleWrites": {spec.StaleWrite}, "clientsSawStaleWrite": {spec.StaleWrite},
		"corruptData": {spec.CorruptData}, "losesUpdate": {spec.CorruptData},
		"refusedWhileFree": {spec.RefusedWhileFree}, "readersRefused": {spec.ReaderRefused}, "starved": {spec.Starved},
		"keptAfterHandback": {spec.NotReleased, spec.KeptAtExit}, "keptForTheDead": {spec.KeptForDead},
		"holderRefused": {spec.HolderRefused}, "releaseThrows": {spec.ReleaseThrows}, "hangs": {spec.CallHangs},
		"earlyRefusals": {spec.EarlyRefusal}, "overdueAnswers": {spec.OverdueAnswer}, "idleWaits": {spec.NoProgress, spec.SlowHandOver},
		"unfoundedLosses": {spec.UnprovokedLoss, spec.NoticeAfterRelease},
		"shortLeases":     {spec.ShortLease}, "longLeases": {spec.LongLease}, "shrinkingLeases": {spec.ShrinkingLease},
		"exceptions": {spec.Exception}, "crashes": {spec.ThreadCrash}, "leaks": {spec.Leak}, "endlessTraffic": {spec.EndlessTraffic},
		"claimsAfterEviction": {spec.RenewedWhenGone, spec.ReleasedWhenGone}, "recreations": {spec.Recreated}, "survivors": {spec.OutlivesProgram},
		"swallowedCancellations": {spec.Swallowed}, "dataRaces": {spec.DataRace},
	}
	shown := map[spec.Rule]bool{}
	for function, texts := range examples(t) {
		if len(texts) != len(rules[function]) {
			t.Fatalf("%s has %d examples, for the rules %q", function, len(texts), rules[function])
		}
		for i, text := range texts {
			rule := rules[function][i]
			shown[rule] = true
			h, o := parseSketch(text)
			r := runOf(h, o)
			if found := append(specOf(r, keyOf(h)).Violations(), spec.Client{Run: r}.Violations()...); !slices.ContainsFunc(found, func(v spec.Violation) bool { return v.Rule == rule }) {
				t.Errorf("the example of %s does not break the rule %q: %v", function, rule, found)
			}
			if p := checker.Check(h, o).Property(rule.Property()); p.Verdict != checker.Violated || p.Unnoticeable {
				t.Errorf("the checker passes the example of %s: %s", function, says(p))
			}
			if differ := differences(h, o, map[string]int{}); len(differ) > 0 {
				t.Errorf("the example of %s: %v", function, differ)
			}
		}
	}
	for _, rule := range spec.Rules {
		if !shown[rule] {
			t.Errorf("the rule %q has no example", rule)
		}
	}
}

// A mistake in the holds or in the fast rules must not be able to reach porcupine.
func TestTheSecondOpinionUsesNothingOfTheFastChecker(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "../../internal/check/opinion").Output()
	if err != nil || !strings.Contains(string(out), "/check/spec\n") {
		t.Fatal(err, string(out))
	}
	for _, fast := range []string{"/check/holds\n", "/check/find\n", "/check/excuse\n", "/checker\n"} {
		if strings.Contains(string(out), fast) {
			t.Errorf("package opinion depends on %s", fast)
		}
	}
}
