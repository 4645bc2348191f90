package memory

import (
	"testing"
	"testing/fstest"
)

func TestAvailable(t *testing.T) {
	const machine = "MemTotal: 9 kB\nMemAvailable:   4 kB\n"
	for name, tt := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"not Linux":        {},
		"no control group": {map[string]string{"proc/meminfo": machine}, 4096},
		"no limit":         {map[string]string{"proc/meminfo": machine, "proc/self/cgroup": "0::/a\n", "sys/fs/cgroup/a/memory.max": "max\n"}, 4096},
		"the limit of an ancestor, without its cache": {map[string]string{
			"proc/meminfo":                   machine,
			"proc/self/cgroup":               "0::/a/b\n",
			"sys/fs/cgroup/a/b/memory.max":   "3000\n",
			"sys/fs/cgroup/a/memory.max":     "1000\n",
			"sys/fs/cgroup/a/memory.current": "700\n",
			"sys/fs/cgroup/a/memory.stat":    "active_file 5\ninactive_file 200\n",
		}, 500},
		"version 1 in a container": {map[string]string{
			"proc/meminfo":     machine,
			"proc/self/cgroup": "4:memory:/docker/c1\n1:cpu:/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "1000\n",
			"sys/fs/cgroup/memory/memory.usage_in_bytes": "900\n",
		}, 100},
		"above the limit": {map[string]string{
			"proc/meminfo":                 machine,
			"proc/self/cgroup":             "0::/\n",
			"sys/fs/cgroup/memory.max":     "10\n",
			"sys/fs/cgroup/memory.current": "20\n",
		}, 0},
	} {
		root := fstest.MapFS{}
		for file, text := range tt.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := availableIn(root); got != tt.want {
			t.Errorf("%s: got %d bytes, want %d", name, got, tt.want)
		}
	}
}
