# All development tasks of this project. `make help` lists them.

GO          ?= go
GOTEST      ?= $(GO) test
BIN         := bin/lockcheck
STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
PLATFORMS   := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64
TTL         ?= 1s
VERSION     :=

.DEFAULT_GOAL := help
.PHONY: help build linux image run application service compose program verify servers kubernetes kubernetes-test kube-apiserver test quick compile modules compat api-diff compat-runs gate touched gate-locks gate-programs gate-scripts gate-containers gate-rest claims recordings race lint lint-clients node-modules cross fuzz soak vuln bench bench-locks matrix libraries catalogue mutants track-record try-docs try-install screenshots docs man fmt clean

help: ## list all targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-14s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# build omits -trimpath, so that the tests can reuse its compiled packages. -w omits debug information, which shortens the link.
build: ## build bin/lockcheck
	$(GO) build -ldflags=-w -o $(BIN) ./cmd/lockcheck

# lockcheck looks for these files beside itself when the engine has another system or processor.
linux: ## build bin/lockcheck-linux-amd64 and -arm64, which run on the side of an engine (VERSION: that of a release)
	for arch in amd64 arm64; do \
		CGO_ENABLED=0 GOOS=linux GOARCH=$$arch $(GO) build -trimpath -ldflags='-s -w -X main.version=$(VERSION)' -o $(BIN)-linux-$$arch ./cmd/lockcheck || exit 1; \
	done

image: ## build the container image lockcheck, which holds nothing but the program
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags='-s -w' -o dist/image/lockcheck ./cmd/lockcheck
	docker build -q -t lockcheck -f Dockerfile dist/image

run: build ## watch two clients hold one lock: data is overwritten, then saved by fencing tokens
	@command -v redis-server >/dev/null || echo "Redis is not installed, so etcd without tokens takes its place (make servers installs Redis)."
	@$(BIN) reproduce gc-pause --resource unfenced --backend $$(command -v redis-server >/dev/null && echo redis || echo etcd) --ttl $(TTL)
	@echo; $(BIN) reproduce gc-pause --resource fenced --backend etcd --ttl $(TTL)

application: build ## watch an ordinary test reveal three races in a shop for tickets, and then the repaired shop pass
	$(GO) build -o bin/ ./examples/services/boxoffice
	$(BIN) program examples/services/boxoffice; test $$? = 1
	@echo; echo "The same shop, which now checks each rule inside its transaction:"
	$(BIN) program examples/services/boxoffice --env REPAIRED=1

service: build ## watch two replicas of a service spend the same money, and then the repaired service pass
	$(GO) build -o bin/ ./examples/services/wallet
	$(BIN) program --backend etcd --request 'POST /debit/70' -- bin/wallet -listen 127.0.0.1:{port1} -etcd {address}; test $$? = 1
	@echo; echo "The same service, which now reads the balance under its lock:"
	$(BIN) program --backend etcd --request 'POST /debit/70' -- bin/wallet -listen 127.0.0.1:{port1} -etcd {address} -repaired

# WITH_ENGINE begins a command that needs a container engine and the images of the installed servers. It stops an engine that it has started.
WITH_ENGINE := set -e; docker version >/dev/null 2>&1 || trap 'scripts/docker-engine stop' EXIT; \
	scripts/docker-engine; images=$$(scripts/docker-images); eval "$$images";

DEBIT := $(BIN) run examples/compose/compose.yaml --request 'POST /accounts/42/debit/70'
compose: servers build ## watch a service from a compose file fail, and then the repaired service pass
	CGO_ENABLED=0 $(GO) build -o examples/compose/wallet ./examples/compose
	@$(WITH_ENGINE) echo "$(DEBIT)"; status=0; $(DEBIT) || status=$$?; test $$status = 1; \
	echo; echo "The same service, which now checks the balance in its write:"; REPAIRED=1 $(DEBIT)

program: build ## watch two replicas of a daemon work at once, and then the corrected daemon pass
	$(GO) build -o bin/ ./examples/programs/scheduler
	$(BIN) program --backend etcd --ttl 2s --work 'sent reminder' -- bin/scheduler {address}; test $$? = 1
	@echo; echo "The same daemon, which now confirms its lease before each piece of work:"
	$(BIN) program --backend etcd --ttl 2s --work 'sent reminder' -- bin/scheduler -confirm {address}

verify: servers build ## run the same scenario on every lock, and compare the results with what is expected
	$(BIN) verify gc-pause --ttl $(TTL)

servers: ## install missing servers, if this user may install packages
	@scripts/install-servers

kubernetes kubernetes-test: export LOCKCHECK_LONG_TESTS := 1
kubernetes: ## build the client of the backend kubernetes now, and not on its first use
	$(GO) test -count=1 -timeout 30m -run TestTheEmbeddedSourceBuilds ./internal/client/kubeclient

kubernetes-test: kubernetes ## test the leader election of client-go
	$(GO) test -ldflags=-w -vet=off -timeout 15m -run 'TestBackends/kubernetes' ./backends/conformance

kube-apiserver: ## get a Kubernetes API server unless there is one (without micromamba or conda: 12 minutes of processor time)
	@scripts/kube-apiserver

# -s -w omits debug information, which halves the link time.
# Tests often wait for leases, so -p 4 tests more packages at a time than there are processors. serverstest.Admit limits the longest ones.
TESTFLAGS := -ldflags='-s -w' -vet=off -p 4 -timeout 60m
MODULES   := clients/node/node_modules examples/programs/node_modules examples/services/boxoffice/node_modules examples/services/payments/node_modules examples/workers/node_modules \
	examples/express/node_modules cmd/lockcheck/testdata/supertest/node_modules
# Compilers, linkers and clients end soon, so they need not collect much garbage.
build compile test quick modules api-diff compat-runs lint cross: export GOGC := 400
# The slowest packages start first, so that none of them runs alone at the end.
SLOWEST := ./cmd/lockcheck ./internal/kinds/services ./internal/run ./backends/conformance ./lab/... ./clients ./locktest/... ./internal/kinds/... ./internal/servers/... ./nemesis/...
test: ## run the tests of the main module (LOCKCHECK_LONG_TESTS=1: all that CI runs); first installs missing servers, if this user may
	@scripts/install-servers tests
	@echo "compiling and running the tests: the first results come after some minutes"
	@mkdir -p bin/templates
	TMPDIR=$$(scripts/test-tmpdir) LOCKCHECK_TEST_TEMPLATES=$$PWD/bin/templates $(GOTEST) $(TESTFLAGS) $(SLOWEST) ./...

compile: ## compile all tests without running them
	$(GO) list -export -test ./... >/dev/null
	$(GO) list -export -test -tags compat ./cmd/lockcheck ./locktest >/dev/null
	$(GO) -C clients/go list -export -test ./... >/dev/null

QUICK := ./checker/... ./internal/check/... ./history ./scenarios ./reports ./reports/plot ./backends ./backends/memory ./nemesis/network/proxy \
	./internal ./internal/explore ./internal/kinds/... ./internal/judge/... ./internal/record/... ./internal/config/... ./internal/logs/... ./internal/present/summary \
	./internal/client ./internal/client/agent ./internal/servers/address ./internal/servers/custom ./internal/stage/... ./internal/virtual/... ./internal/wire/... \
	./internal/sys/fresh ./internal/sys/guard ./internal/sys/home ./internal/sys/registry ./internal/sys/secret ./internal/sys/shell ./lab/gate ./lab/slices
quick: ## run the tests that need no server, with those on recordings
	$(GO) test $(TESTFLAGS) -short $(QUICK)
	$(GO) test $(TESTFLAGS) -short -run '^TestScripts$$' ./cmd/lockcheck

modules: ## build and test the nested Go modules
	cd clients/go && $(GOTEST) $(TESTFLAGS) ./...
	cd clients/kubernetes && $(GO) build -o /dev/null ./... # it has no tests of its own: backends/conformance tests it

compat: api-diff compat-runs ## check that programs and files of the releases still work: see CHANGELOG.md

api-diff:
	scripts/api-diff $(APIFLAGS)

compat-runs: clients/node/node_modules
	@scripts/install-servers tests
	$(GOTEST) $(TESTFLAGS) -count=1 -tags compat -run '^TestCompat' ./cmd/lockcheck ./locktest

SLICE ?= 1/1
gate: ## run a slice of all the checks that .ci/run leaves out, such as SLICE=3/43; the whole gate takes hours
	scripts/with-test-machine $(GO) run ./lab/slices run $(SLICE)

BASE ?= HEAD
touched: ## say which slices of the gate the changes since BASE touch (by default those that are not committed)
	@{ git diff --name-only --no-renames $(BASE) && git ls-files --others --exclude-standard; } | $(GO) run ./lab/slices touched

# These targets divide the gate's Go tests: gate-rest runs what the others leave out. PART=2/3 runs the second of three parts of one.
PART       ?= 1/1
GATETEST   := LOCKCHECK_GATE=$(PART) LOCKCHECK_TEST_TEMPLATES=$$PWD/bin/templates $(GOTEST) $(TESTFLAGS) -count=1
PROGRAMS   := ^TestWholeSearches$$
SCRIPTS    := ^TestScripts$$
CONTAINERS := ^Test(Compose|BackendsInContainers)
gate-locks gate-programs gate-scripts gate-containers gate-rest recordings: build $(MODULES) bin/templates

bin/templates:
	mkdir -p $@

# One suite fills two cores. Several at once take longer, and may end inconclusive.
# lab/gate/gate_test.go declares the GATEFLAGS.
gate-locks:
	$(GATETEST) -parallel 1 ./lab/gate $(GATEFLAGS)

gate-programs:
	$(GATETEST) -run '$(PROGRAMS)' ./internal/kinds/services

gate-scripts:
	$(GATETEST) -run '$(SCRIPTS)' ./cmd/lockcheck

gate-containers:
	$(GATETEST) -p 2 -run '$(CONTAINERS)' ./cmd/lockcheck ./backends/conformance

gate-rest:
	$(GATETEST) -skip '$(PROGRAMS)|$(SCRIPTS)|$(CONTAINERS)' $$($(GO) list $(SLOWEST) ./... | grep -v /lab/gate)

claims: build kube-apiserver ## run the scenario of each common claim about locks: see docs/track-record.md
	$(BIN) verify claims --out $${TMPDIR:-/tmp}/lockcheck-claims

SUBJECTS ?= .
recordings: ## record the test programs again (SUBJECTS=shop/sell: only these), and rewrite their expected results
	@scripts/install-servers tests
	$(GO) test $(TESTFLAGS) -count=1 ./internal/kinds/services -run 'TestWholeSearches/$(SUBJECTS)' -record
	$(GO) test $(TESTFLAGS) -count=1 ./internal/kinds/services -run 'TestRecordings/$(SUBJECTS)' -update

RACE := ./nemesis/... ./checker ./history ./internal/explore ./internal/judge/verdict ./internal/client ./internal/sys/guard ./internal/sys/home ./backends/resource ./backends/memory \
	./internal/kinds/services/execute/traffic ./internal/kinds/services/execute/watch
# RACE_WHOLE selects end-to-end tests: runs and stories of locks, and one search for each kind of program.
RACE_WHOLE := TestADataRace|TestALockOn|TestWholeSearches/(wallet|nightly|mailer|clock)$$/(read|two|stream_plain|advances)
race: ## run the tests of code whose goroutines share memory, with the race detector; needs a C compiler
	$(GO) test -race -short -vet=off -p 4 -timeout 15m $(RACE)
	LOCKCHECK_LONG_TESTS=1 $(GOTEST) -race -vet=off -tags gate -run '$(RACE_WHOLE)' ./locktest ./internal/kinds/services

lint: vuln ## vet, staticcheck, govulncheck, gofmt and the links in the docs
	$(GO) vet -tags compat,gate,e2e ./...
	$(GO) run $(STATICCHECK) -tags compat,gate,e2e ./...
	scripts/try-docs --links
	@test -z "$$(gofmt -l .)" || { gofmt -l . ; echo "these files are not formatted: run make fmt"; exit 1; }

lint-clients: clients/node/node_modules examples/services/boxoffice/node_modules examples/services/payments/node_modules examples/workers/node_modules examples/express/node_modules ## lint and type-check Python, JavaScript, shell, the workflows and the nested Go modules
	scripts/lint $(STATICCHECK)

node-modules: $(MODULES) ## install the npm packages that the tests and the examples need

$(MODULES): %/node_modules: %/package-lock.json
	cd $* && npm ci --no-audit --no-fund

cross: ## check that the code compiles for all platforms, without building it
	$(GO) run ./scripts/typecheck $(PLATFORMS)

FUZZTIME ?= 30s
fuzz: ## run every fuzz target for FUZZTIME
	@for pkg in $$($(GO) list ./...); do \
		for f in $$($(GO) test -list '^Fuzz' $$pkg | grep '^Fuzz'); do \
			echo "$$pkg $$f"; \
			$(GO) test -run '^$$' -fuzz "^$$f$$" -fuzztime $(FUZZTIME) $$pkg || exit 1; \
		done; \
	done

SOAKTIME ?= 2h
soak: build ## run for SOAKTIME under random faults, and check that the harness's memory does not grow
	scripts/soak $(BIN) $(SOAKTIME)

GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0
GOVULNDB    ?= https://vuln.go.dev
vuln: ## look for known vulnerabilities, if the database at GOVULNDB can be reached
	@if why=$$(curl -fsS -m 10 -o /dev/null $(GOVULNDB)/index/db.json 2>&1); then \
		$(GO) run $(GOVULNCHECK) -db $(GOVULNDB) ./...; \
	else \
		echo "did not look for vulnerabilities: $$why"; \
	fi

bench: build examples/workers/node_modules ## measure checkers, readers, simulations, proxies and the gate: see docs/track-record.md (LARGE=1: also check 10^7 operations)
	$(GO) test ./checker -run '^$$' -bench 'Check|Porcupine' -benchtime 1x -timeout 0 $(if $(LARGE),-args -large)
	$(GO) test ./history -run '^$$' -bench Decode
	$(GO) test ./internal/logs -run '^$$' -bench . -benchtime 3x
	$(GO) test ./internal/kinds/faults ./internal/kinds/stories -run '^$$' -bench 'Simulate|Stories' -benchtime 5s
	$(GO) test ./internal/kinds/stories -run '^$$' -bench 'Programs|Pauses' -benchtime 1x
	$(GO) test ./internal/wire ./internal/wire/patch -run '^$$' -bench 'RoundTrip|Follow'
	$(GO) test ./internal/kinds/services -run '^$$' -bench . -benchtime 1x
	$(GO) test ./internal/kinds/services/execute/store -run '^$$' -bench . -benchtime 1x -timeout 0
	scripts/bench-gate $(BIN)
	scripts/bench-application $(BIN)
	scripts/bench-frontrun $(BIN)
	@$(WITH_ENGINE) $(GO) test ./cmd/lockcheck -run '^$$' -bench Compose -benchtime 3x -timeout 0

bench-locks: build ## measure what locks cost, for the table in docs/track-record.md
	$(BIN) bench --format markdown

MATRIX ?= $${TMPDIR:-/tmp}/lockcheck-matrix
matrix: build kube-apiserver ## test each lock under faults, for docs/choose.md
	@scripts/install-servers mariadb zookeeper
	rm -rf $(MATRIX)
	$(BIN) matrix --full --seed 1 --out $(MATRIX)/locks
	PATH="$$PWD/bin:$$PATH" lockcheck matrix --full --seed 1 --out $(MATRIX)/token --backend redis --client 'lockcheck mutant correct-redis'
	$(GO) run ./lab/matrix/cmd $(MATRIX)/locks 'Redis with a token from INCR='$(MATRIX)/token

LIBRARIES ?=
libraries: build kube-apiserver ## test each library under four faults, for docs/choose.md (LIBRARIES="kazoo redisson": only these)
	@scripts/install-servers zookeeper
	$(GO) run ./lab/libraries/cmd -lockcheck $(BIN) $(LIBRARIES)

# CATALOGUE keeps the output and the time of each lock. With REUSE=1, a lock that is already there is only compared.
CATALOGUE ?= dist/catalogue
SEED      ?= 1
catalogue: build kube-apiserver ## play the whole suite ci on each library, and compare with its expected verdict (SLICE=3/8, LIBRARIES="etcd pgx", SEED=2)
	@scripts/install-servers zookeeper
	$(GO) run ./lab/libraries/catalogue -lockcheck $(BIN) -out $(CATALOGUE) -slice $(SLICE) -seed $(SEED) $(if $(REUSE),-reuse) $(LIBRARIES)

mutants: build ## show that the suite ci rejects every lock that is broken on purpose, and passes the correct ones
	$(BIN) mutants --stories --out $${TMPDIR:-/tmp}/lockcheck-mutants
	$(BIN) mutants --out $${TMPDIR:-/tmp}/lockcheck-mutants

RUNS    ?= 10
REPORTS ?=
track-record: ## repeat public reports of lock failures, RUNS times each, for docs/track-record.md (REPORTS="bug-redsync-126": only these)
	$(GO) run ./lab/trackrecord/cmd -n $(RUNS) $(REPORTS)

try-docs: build examples/workers/node_modules ## run the commands of the documentation, and compare their output
	CGO_ENABLED=0 $(GO) build -o examples/compose/wallet ./examples/compose
	$(GO) build -o bin/ ./examples/programs/scheduler ./examples/services/boxoffice
	scripts/try-docs $(BIN)

try-install: build ## install from an archive and from git, and try init and run with Python and Node
	scripts/try-install $(BIN)

screenshots: build ## write pictures of what people see in terminals and on pages into dist/screenshots
	scripts/screenshots $(BIN) dist/screenshots

docs: build ## write docs/reference from the program
	$(BIN) reference docs/reference

man: build ## write the man pages into bin/man, and completions for shells into bin/completions
	$(BIN) reference --man bin/man
	@mkdir -p bin/completions
	$(BIN) completion bash > bin/completions/lockcheck.bash
	$(BIN) completion zsh > bin/completions/_lockcheck
	$(BIN) completion fish > bin/completions/lockcheck.fish

fmt: ## format the code
	gofmt -w .

clean: ## remove what was built
	rm -rf bin dist
