# README's two commands are `make devnet` and `make test`: they need Go, git and make, nothing else.
# The gate (.ci/run) and `make test-full` also need Node and Python, and install the rest.
# .github/CONTRIBUTING.md describes both.

GO      ?= go
# The comparison with peers gives every library Go's usual optimizations, as a release has them.
OWN_FLAGS := $(if $(filter peers,$(MAKECMDGOALS)),-buildvcs=false -trimpath,$(shell .ci/goflags))
override GOFLAGS := $(OWN_FLAGS) $(subst $(OWN_FLAGS),,$(GOFLAGS))
# The flag for tests in simulated time (jepsen/simtime). It is empty where the overlay does not apply.
OVERLAY ?= $$($(GO) run ./jepsen/simtime/overlay bin/overlay)
TOOL     = $(GO) tool -modfile=.tools/go.mod
BUF     ?= $(TOOL) buf
SLOW    ?= $(if $(CI),1,0)
QUICK    = -skip "^($$(grep ^Test .ci/slow | paste -sd '|' -))$$"
CASES ?= 2000
FUZZTIME ?= 20s
BENCHTIME ?= 1s
DURATION ?= 60s
REPLICAS ?= 3
SOAKTIME ?= 4h
PAUSE ?= 30ms
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)

export GOFLAGS
export CGO_ENABLED ?= 0
# Property tests draw the same cases in every run, so a red run is about the change. `make properties` draws new ones.
export RAPID_SEED ?= 1

.PHONY: build devnet test test-full test-web wheel npm-package test-ethrex prover test-prover prove-range prove-local-key prove-groth16 test-profiles release image test-deploy test-alerts soak-deploy runbooks properties simulate soak mutants jepsen jepsen-mutants bench bench-compare peers gas lint generate fuzz clean

build: ## bin/holdfast, a static binary
	@.ci/compile bin/holdfast $(GO) build -v -ldflags "-s -w -X main.version=$(VERSION)" -o bin/holdfast ./cmd/holdfast

devnet: build ## three replicas, an in-process L1 and an order flow, with a live view; end with ^C
	./bin/holdfast devnet $(DEVNET_FLAGS)

# No vet, which lint has.
GO_TEST  = $(GO) test -timeout 40m -vet=off $(if $(filter-out 0,$(SLOW)),,$(QUICK)) $(TEST_FLAGS)
PACKAGES = GO=$(GO) .ci/packages $(if $(filter-out 0,$(SLOW)),,--quick)
# $(call tests,WHAT,ARGUMENTS). `go test` is silent while it compiles, so a run of all packages compiles them first.
tests = { $(if $(PKGS),,.ci/compile '$(1)' $(GO) list -v -e -test -export $(2);) $(GO_TEST) $(2); }
test: ## unit, property and cluster tests, or those of PKGS=; those of .ci/slow only with SLOW=1 or CI=true
	@simulated=$$($(PACKAGES) simulated $(PKGS)) && real=$$($(PACKAGES) real $(PKGS)) || exit; failed=0; \
	[ -z "$$real" ] || $(call tests,the tests on the real clock,$$real) || failed=1; \
	[ -z "$$simulated" ] || { overlay=$(OVERLAY); $(call tests,the tests in simulated time,$$overlay $$simulated); } || failed=1; \
	exit $$failed

test-full: ## the long and the randomized checks, which the gate leaves out, or those of STEPS=; needs Node, Python and micromamba
	.ci/test-full $(STEPS)

test-web: ## of the gate: the console in Chromium, and the examples in TypeScript; needs Node
	.ci/web

wheel: ## bin/python/*.whl, the Python client; needs Python
	bash -ec '. .ci/need; need_python; ls bin/python/*.whl'

test-ethrex: ## the suites of sync/layer1 and sync/manager against a node of ethrex's crates; installs what it needs
	.ci/test-ethrex

prover: ## bin/prover-sp1, which proves batches with SP1; needs Rust and protoc (cmd/prover-sp1/README.md)
	cmd/prover-sp1/build $(PROVER_FEATURES)

test-prover: ## the program in SP1 itself: its key, its executor, real proofs; installs what it needs
	.ci/test-prover

PROOF_DIR    ?= bin/range-proof
PROVER_FLAGS ?= --memory 20
PROVE_RANGE   = HOLDFAST_PROVER_SP1=$(abspath bin/prover-sp1) HOLDFAST_PROOF_DIR=$(abspath $(PROOF_DIR)) \
	HOLDFAST_PROVER_FLAGS='$(PROVER_FLAGS)' $(GO) test -count 1 -v -timeout 0 ./cmd/prover-sp1 -run

prove-range: ## proves two batches with SP1 up to the Groth16 circuit's witness; takes hours, and resumes in PROOF_DIR; needs `make prover`
	$(PROVE_RANGE) '^TestProveRange$$'

prove-local-key: ## the Groth16 proof of that witness under a key that it generates; takes hours and a machine of 24 GiB; needs `make prover`
	GOMEMLIMIT=$${GOMEMLIMIT:-20GiB} $(PROVE_RANGE) '^TestProveWithALocalKey$$'

prove-groth16: ## the Groth16 proof of that witness under SP1's key, which must finalize the batches; needs that key and `make prover`
	$(PROVE_RANGE) '^TestProveWithSP1sKey$$'
	HOLDFAST_GROTH16_KEY=$(abspath bin/groth16_vk.bin) HOLDFAST_GROTH16_PROOF=$(abspath $(PROOF_DIR))/groth16.proof \
		$(GO) test -count 1 -v ./sync/zkvm/proof -run '^TestProofUnderThePublishedKey$$'

test-profiles: ## the suite of sync/layer1 through the profile of each L1 client and provider, or through PROFILES=
	@.ci/test-profiles $(PROFILES)

npm-package: ## bin/*.tgz, the TypeScript client for `npm install`; needs Node
	@.ci/typescript pack

release: ## dist/: static binaries, SBOMs, Debian packages and checksums of VERSION=v1.2.3
	@deploy/release/build '$(VERSION)'

image: ## the container image holdfast:VERSION, with podman or docker
	@deploy/image/build '$(VERSION)'

test-deploy: ## deploy/ for real, or some of PARTS='release chart rollouts alerts'; needs root, Node and micromamba
	.ci/test-deploy $(PARTS)

test-alerts: ## of test-deploy: a fault for each alert rule, or those of INCIDENT=; needs root, Prometheus, Alertmanager and strace
	unshare --mount $(GO) test -count 1 -v -timeout 1h -run '^TestAlerts$$/$(INCIDENT)' ./jepsen/process -alerts

soak-deploy: build ## two hours of a steady load under Prometheus, recorded in bin/soak, judged and drawn; needs root, and jq too
	rm -rf bin/soak
	.ci/deploy/soak bin/holdfast bin/soak 7260
	.ci/deploy/soak-report bin/soak

runbooks: ## README.md, the tutorials and every procedure of deploy/manual, by running its commands, on clusters of processes in production's layout; installs what it needs
	bash -ec '. .ci/need; need_duckdb'
	HOLDFAST_RUNBOOKS=1 .ci/with-s3 $(GO) test -count 1 -v -timeout 90m \
		-run 'Bootstrap|Lost|Disputed|Corrupted|Migration|Rolling|Replace|RotateKeys|StolenKeys|WithdrawnVerifier|Production|Rehearsal|Path|ProofsAndBack|History' ./jepsen/process

properties: ## the packages with property tests, with CASES new cases of each; a failure prints its seed
	RAPID_SEED=0 RAPID_CHECKS=$(CASES) $(GO) test -count 1 -timeout 0 \
		$$(git grep -l pgregory.net/rapid -- '*_test.go' | sed 's|^|./|; s|/[^/]*$$||' | sort -u)

simulate: ## the simulation's SEED=, the same in every run; keeps its timeline, steps and logs in bin/simulation
	@[ '$(SEED)' -gt 0 ] 2> /dev/null || { echo 'usage: make simulate SEED=N, with a number from 1 on' >&2; exit 2; }
	HOLDFAST_SIM_SEED=$(SEED) $(GO) test $(OVERLAY) -vet=off -count 1 -v -run '^TestSeeds$$' ./jepsen/simulation \
		-keep '$(abspath bin/simulation)'

soak: ## simulated clusters under faults for SOAKTIME, from SEED= or a random seed on; prints each seed (jepsen/simulation/README.md)
	$(GO) test $(OVERLAY) -vet=off -count 1 -v -timeout 0 -run '^TestSoak$$' ./jepsen/simulation -soak '$(SOAKTIME)' -seed '$(or $(SEED),0)'

mutants: ## removes each safeguard of cluster/README.md and of an anchor, and prints the first seed of the simulation that flags it
	$(GO) test $(OVERLAY) -vet=off -count 1 -v -timeout 0 -run '^TestMutants$$' ./jepsen/simulation -mutants

jepsen: build ## faults on isolated hosts, by SEED= and for DURATION= (jepsen/README.md); needs root
	$(GO) build -o bin/jepsen-hosts ./jepsen/hosts
	./bin/jepsen-hosts -seed '$(or $(SEED),0)' -duration '$(DURATION)' -replicas '$(REPLICAS)' -pause '$(PAUSE)' -faults '$(FAULTS)'

jepsen-mutants: ## builds that lose or repeat orders, which the check of receipts on hosts must find; needs root
	$(GO) test -count 1 -v -timeout 0 -run '^TestMutants$$' ./jepsen/hosts -mutants

bench: build ## every figure of this tree, as ratios within one run where there is something to compare with
	$(GO) run ./jepsen/bench state
	$(GO) run ./jepsen/bench tree
	$(GO) run ./jepsen/bench tree --leaves 10000000 --rounds 5
	./bin/holdfast debug bench scale --records 10000000
	$(GO) run ./jepsen/bench codec
	$(GO) run ./jepsen/bench replicate
	./bin/holdfast debug bench submit --replicas 3 --mode unary --clients 1 --warmup 2s
	./bin/holdfast debug bench submit --replicas 3 --mode unary --clients 1024 --connections 16 --accounts 1024 --warmup 2s
	./bin/holdfast debug bench submit --replicas 3 --mode stream --clients 16 --connections 16 --warmup 2s
	$(GO) run ./jepsen/bench duties
	$(GO) test -run '^$$' -bench RootUpdates -benchtime 25x -timeout 30m ./fsm/tree
	$(GO) test -count 1 -v -run BytesPerTransition ./fsm/batch
	$(GO) test -run '^$$' -bench . -benchtime $(BENCHTIME) -cpu 1 ./sync/zkvm
	$(GO) test -run '^$$' -bench 'Million|ReadBarrier|Stream|Entry|Answer|Request' -benchtime $(BENCHTIME) ./fsm/state ./fsm ./cluster ./rpc/...
	$(GO) test -run '^$$' -bench 'Checked|Takeover' -benchtime 20x ./rpc/client
	$(GO) test -run '^$$' -bench FollowLatency -benchtime 20000x ./rpc/client
	$(GO) test -run '^$$' -bench . -benchtime 3x ./rpc/internal/stream
	HOLDFAST_FAILOVER_ROUNDS=20 $(GO) test -count 1 -v -run Failover -timeout 20m ./jepsen/process
	./bin/holdfast devnet --processes --speed max --duration 60s --drain 3m

bench-compare: ## Go benchmarks against those of REV (ten alternating runs, benchstat); BENCH= and PKGS= choose
	@BENCH='$(BENCH)' .ci/bench-compare '$(REV)' '$(PKGS)'

gas: ## what the contract's calls cost, against their budgets
	@$(GO) test -count 1 -v -run '^TestGas$$' ./sync/layer1/contract | grep -v -e '^===' -e '^---'

peers: ## etcd, raft stores, trees and codecs against Holdfast in one run, also under cloud conditions; writes jepsen/peers/RESULTS.md (PEERS_FLAGS=-short for a look)
	cd jepsen/peers && $(GO) run -mod=mod . -o RESULTS.md $(PEERS_FLAGS)

lint: ## golangci-lint and buf, pinned in .tools/go.mod
	$(TOOL) golangci-lint run --allow-serial-runners ./...
	$(BUF) lint --config .tools/buf.yaml

generate: ## protobuf, contract artifact and bindings, guest, console; needs Node for the contract and the console
	$(BUF) generate --config .tools/buf.yaml --template .tools/buf.gen.yaml
	$(BUF) generate --template .tools/openapi/buf.gen.yaml
	$(GO) generate ./...

fuzz: ## every fuzz target for FUZZTIME
	.ci/fuzz $(FUZZTIME)

clean:
	rm -rf bin data dist
