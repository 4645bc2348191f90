backend: etcd
# "make application" builds this program.
program: [../../../bin/boxoffice, -listen, "127.0.0.1:{port1}", -etcd, "{address}"]
tests: go test -tags e2e -count=1 .
