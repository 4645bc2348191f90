package sourcetree

import (
	"slices"
	"testing"
	"testing/fstest"
)

func TestOwnFilesComeNearestFirst(t *testing.T) {
	own := []string{".env", "z.py", "app/models.py", "src/build/plan.java"}
	foreign := []string{".venv/site.py", "build/app.js", "web/node_modules/pg/index.js", "lockcheck-runs/1/run.json"}
	project := fstest.MapFS{}
	for _, file := range slices.Concat(own, foreign) {
		project[file] = &fstest.MapFile{}
	}
	if got := slices.Collect(Files(project)); !slices.Equal(got, own) {
		t.Errorf("got %v, want %v", got, own)
	}
}
