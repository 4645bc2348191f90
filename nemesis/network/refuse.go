package network

import (
	"maps"

	"github.com/lockcheck/lockcheck/nemesis"
)

func init() {
	nemesis.Register(nemesis.Kind{
		Name:    "refuse",
		Virtual: true,
		Summary: "reset the open connections of nodes and refuse new connections, as a closed port does",
		Needs:   []string{nemesis.Links},
		Params: map[string]string{
			"peers": "the nodes that the targets are partitioned from, such as `etcd-2,etcd-3`. The default is all other nodes",
		},
		New: func(values map[string]string) (nemesis.Fault, error) {
			isolate := map[string]string{"mode": "refuse"}
			maps.Copy(isolate, values)
			return partition("refuse", isolate)
		},
	})
}
