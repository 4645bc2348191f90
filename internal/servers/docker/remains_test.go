package docker

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// Automatic cleanups may only remove what a run of this machine left behind and
// whose process is gone.
func TestNothingOfOthersIsTakenForRemains(t *testing.T) {
	owner, err := self()
	if err != nil {
		t.Fatal(err)
	}
	ended := exec.Command("true")
	if err := ended.Run(); err != nil {
		t.Fatal(err)
	}
	here, _, _ := strings.Cut(owner, "/")
	for _, tt := range []struct {
		name  string
		owner string
		want  bool
	}{
		{"of nobody that is known", "", false},
		{"of something that is no owner", "web", false},
		{"of a run that goes on", owner, false},
		{"of another machine", strings.Replace(owner, here, "elsewhere", 1), false},
		{"of a run that has ended", fmt.Sprintf("%s/%d/1", here, ended.Process.Pid), true},
		{"of a run whose process id is another's now", fmt.Sprintf("%s/%d/1", here, os.Getpid()), true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := dead(map[string]string{ownerLabel: tt.owner}); got != tt.want {
				t.Errorf("dead = %t, want %t", got, tt.want)
			}
		})
	}
}
