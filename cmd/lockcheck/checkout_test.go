package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/lockcheck/lockcheck/internal/config/starter"
)

const ownModule = "github.com/lockcheck/lockcheck"

// inCheckout matches a target of the Makefile, and a path in the checkout that is not part of a URL.
func inCheckout(t *testing.T) *regexp.Regexp {
	t.Helper()
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	var targets []string
	for _, m := range regexp.MustCompile(`(?m)^([a-z-]+):.*## `).FindAllSubmatch(makefile, -1) {
		targets = append(targets, string(m[1]))
	}
	return regexp.MustCompile(`\bmake (` + strings.Join(targets, "|") + `)\b|(^|[^\w/.-])(\./)?(scripts|docs|clients|examples|compose|lab|\.ci)/\w`)
}

func TestNoMessageNeedsTheCheckout(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", `{{.ImportPath}}{{range .GoFiles}}{{"\t"}}{{$.Dir}}/{{.}}{{end}}`, ".", ownModule+"/locktest").Output()
	if err != nil {
		t.Fatal(err)
	}
	pattern, texts := inCheckout(t), 0
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		// Package manual writes pages into the checkout.
		if !strings.HasPrefix(fields[0], ownModule) || fields[0] == ownModule+"/internal/present/manual" {
			continue
		}
		for _, path := range fields[1:] {
			file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			for n := range ast.Preorder(file) {
				if literal, ok := n.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					texts++
					if text, _ := strconv.Unquote(literal.Value); pattern.MatchString(text) {
						t.Errorf("%s/%s: %s needs the checkout", fields[0], filepath.Base(path), literal.Value)
					}
				}
			}
		}
	}
	if texts < 1000 {
		t.Errorf("only %d texts were read", texts)
	}
}

func TestNoStarterNeedsTheCheckout(t *testing.T) {
	pattern := inCheckout(t)
	for _, name := range starter.Names() {
		s, err := starter.New(name, t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range s.Files {
			if found := pattern.Find(f.Text); found != nil {
				t.Errorf("%s: %q needs the checkout", f.Path, found)
			}
		}
	}
}
