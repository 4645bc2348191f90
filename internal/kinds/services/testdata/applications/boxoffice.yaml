name: boxoffice
backend: etcd
program: [../../../../../bin/boxoffice, -listen, "127.0.0.1:{port1}", -etcd, "{address}"]
tests: go test -tags e2e -count=1 ../../../../../examples/services/boxoffice
