# Honua GitOps. Everything here needs Go and git only, unless its line says more.

SHELL       := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

BIN     := bin/honua
TEST_BIN := bin/test/honua
HELM    := bin/tools/helm
TOOLS   := internal/tools
# Made by test/compat/record.
RELEASED_API := test/compat/surface/released.binpb

# Without inlining, a tool compiles in half the time. The standard library keeps the flags that it has in other builds,
# so that it is compiled once, and so do the libraries in which the linter spends its time. go tool would ignore all these flags.
TOOL_FLAGS := -gcflags='all=-l -dwarf=false' $(patsubst %,-gcflags=%=-dwarf=false,std golang.org/x/... honnef.co/...)
RUN_TOOL   := go run $(TOOL_FLAGS)
BUF        := $(RUN_TOOL) -modfile=$(TOOLS)/buf/go.mod github.com/bufbuild/buf/cmd/buf
LINTER     := $(RUN_TOOL) -modfile=$(TOOLS)/lint/go.mod github.com/golangci/golangci-lint/v2/cmd/golangci-lint
ACTIONLINT := $(RUN_TOOL) -modfile=$(TOOLS)/actionlint/go.mod github.com/rhysd/actionlint/cmd/actionlint

# What `make test-release` and friends may be told: SEEDS=100000 FROM=1 make sim, DEV_FLAGS='--nodes 5' make run.
SEEDS      ?= 20000
FROM       ?= 1
LOSSES     ?= 5000
MESSAGE_LOSSES ?= 500
STORIES    ?= 200
SAMPLE     ?=
FUZZTIME   ?= 10s
BENCHCOUNT ?= 6
BENCH_FLAGS ?=
DEV_FLAGS  ?=
PACKAGES   ?=
SINCE      ?=
CHECKS     ?=
CHAOS_FLAGS ?=
SOAK_MINUTES ?= 180
ROUNDS     ?= 10
CORRUPTIONS ?= 600
LEADERS    ?= 120
PARTITIONS ?= 20
TARGETS    ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

# With -trimpath, every checkout shares Go's cache, and so do the binary and the tests. Programs without debugging information
# are compiled and linked faster. The flags of the environment follow, and win.
BUILD_FLAGS := -trimpath -gcflags=all=-dwarf=false -ldflags=-w
override GOFLAGS := $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(GOFLAGS))
export GOFLAGS
# The program has no cgo. Without it here, each package is compiled once for the program, the linter and the tests.
lint lint-workflows lint-cross cross docs-reference proto proto-check test-system test-kubernetes sim losses stories bench mutants drill: export CGO_ENABLED = 0

INFO    := github.com/honua-io/honua-gitops/internal/buildinfo
# Empty unless this is a clean checkout of a tag. The program then calls itself the next version with -dev.
VERSION := $(shell git describe --tags --exact-match --match 'v[0-9]*' --dirty 2>/dev/null | sed '/-dirty$$/d; s/^v//')
COMMIT  := $(shell git describe --always --abbrev=40 --exclude '*' --dirty 2>/dev/null || echo unknown)
DATE    := $(shell git log -1 --format=%cI 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X $(INFO).version=$(VERSION) -X $(INFO).commit=$(COMMIT) -X $(INFO).date=$(DATE)

# Without this, each package that starts the program links its own.
test test-long test-slow test-system test-system-short: export HONUA_TEST_BINARY = $(CURDIR)/$(TEST_BIN)

.PHONY: $(TEST_BIN)
$(TEST_BIN):
	@CGO_ENABLED=0 go build -o $@ ./cmd/honua

# These targets run helm by its name, as the manual does.
HELM_USERS := test-kubernetes test-kubernetes-cluster test-packages packages
$(HELM_USERS): $(HELM)
$(HELM_USERS): export PATH := $(CURDIR)/$(dir $(HELM)):$(PATH)

.PHONY: $(HELM)
$(HELM):
	@CGO_ENABLED=0 go build $(TOOL_FLAGS) -modfile=$(TOOLS)/helm/go.mod -o $@ helm.sh/helm/v4/cmd/helm

##@ To begin with

.PHONY: run
run: ## build honua and run a three-node cluster on this machine; the first run holds back a broken export (DEV_FLAGS=…)
	@echo "building $(BIN); the first build takes two to three minutes on two cores"
	@$(MAKE) --no-print-directory --silent build
	@exec $(BIN) dev --demo-by-default $(DEV_FLAGS)

.PHONY: build
build: ## build the static binary bin/honua
	@mkdir -p $(dir $(BIN))
	CGO_ENABLED=0 bash $(TOOLS)/build.sh -trimpath -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/honua

.PHONY: test
test: $(TEST_BIN) ## the tests for every change: each package with a tenth of its seeds, and one real cluster
	@bash $(TOOLS)/test.sh short

.PHONY: lint
lint: ## the check for dense lines, golangci-lint (with its gofmt check), buf lint, and buf breaking against the released API
	cd $(TOOLS) && go test ./density && go run ./density $(CURDIR)
	$(LINTER) run ./...
	$(BUF) lint
	$(BUF) breaking --against $(RELEASED_API)

.PHONY: ci
ci: ## run .ci/run, which every change must pass; needs root, and installs Debian packages
	@.ci/run

##@ Other tools

.PHONY: drill
drill: build ## kill, freeze and restart the leaders of a busy three-node cluster for a minute, and check that nothing is lost or done twice
	@go run ./test/drill '$(CURDIR)/$(BIN)'

.PHONY: proto
proto: ## generate the Go beside proto/honua/gitops/v1, and the OpenAPI document
	$(BUF) lint
	$(BUF) generate

.PHONY: docs-reference
docs-reference: ## generate the manual's references from the code: commands, settings, metrics, alerts, status codes and more
	UPDATE_GOLDEN=1 go test -count=1 -vet=off -p 1 -run '^TestReferenceOf' \
		./api/admin ./api/ogc ./api/web ./cmd/honua ./cmd/honua/internal/server ./internal/config ./internal/health ./test ./test/acceptance

.PHONY: docs
docs: ## build the manual as a website with search, in dist/docs; fails on a broken link; Debian packages needed
	PYTHONDONTWRITEBYTECODE=1 /usr/bin/mkdocs build

.PHONY: dev-postgis
dev-postgis: ## run PostgreSQL with PostGIS and sample cities on port 15432, for DEV_FLAGS=--postgis; Debian packages needed
	@go run ./test/lib/postgres/dev .honua-postgis

.PHONY: clean
clean: ## remove what was built
	rm -rf bin dist

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^##@ / { printf "%s%s:\n", gap, substr($$0, 5); gap = "\n" } /^[a-z-]+:.*## / { printf "  %-24s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Further checks

.PHONY: test-race
test-race: ## the race detector for the packages whose goroutines share memory; needs a C compiler
	@bash $(TOOLS)/test.sh race

.PHONY: test-long
test-long: $(TEST_BIN) ## the other real clusters, the longest tests of packages, and the latest release beside this build
	@bash $(TOOLS)/test.sh long

.PHONY: test-system-short
test-system-short: $(TEST_BIN) ## the tests that need root and Debian packages; a missing capability fails them
	@bash $(TOOLS)/test.sh system

.PHONY: test-system
test-system: test-system-short ## the same, and then in bulk (LEADERS=…, PARTITIONS=…)
	go test -count=1 -vet=off -tags system,bulk -run '^TestChaos' ./test/system -timeout 30m -leader-kills $(LEADERS) -partitions $(PARTITIONS)
	go test -count=1 -vet=off -tags system -run '^TestRandomFilters$$' ./test/system/postgis -filters 10000
	go test -count=1 -vet=off -tags system -run '^TestEveryProjectedCRS$$' ./test/system -timeout 30m -crs-step 1
	HONUA_TEST_FEATURES=500000 go test -count=1 -vet=off -tags system,slow -run '^TestDenseTilesShowTheWholeTown$$' ./internal/serving/indexed ./test/system/postgis
	go test -count=1 -vet=off -run '^TestSecondExport$$' ./cmd/honua/internal/layeredit -exports 2000

.PHONY: test-kubernetes
test-kubernetes: ## lint the Helm chart, and check it and the Kustomize manifests against the API's types; UPDATE_GOLDEN=1 generates those manifests
	cd deploy/kubernetes/checks && go vet ./... && go test -count=1 ./...

.PHONY: lint-js
lint-js: ## ESLint and tsc --checkJs on the JavaScript of the console and the website; Debian packages needed
	@bash $(TOOLS)/javascript/check.sh

.PHONY: lint-python
lint-python: ## flake8 and mypy on the release bot and the website's hooks; Debian packages needed
	@bash $(TOOLS)/python-check.sh

.PHONY: lint-workflows
lint-workflows: ## actionlint on this project's GitHub workflows, and on those that it offers to users
	$(ACTIONLINT) -shellcheck= -pyflakes= .github/workflows/*.yml deploy/ci/github*.yml

.PHONY: lint-cross
lint-cross: ## type-check the program for Windows and macOS, in seconds
	cd $(TOOLS) && go test ./crosscheck && go run ./crosscheck $(CURDIR)/cmd/honua windows darwin

.PHONY: cross
cross: ## build and vet the program for each of TARGETS; the first run takes minutes for each
	@for target in $(TARGETS); do \
		echo "$$target"; \
		export GOOS=$${target%/*} GOARCH=$${target#*/}; \
		go build -o /dev/null ./cmd/honua; \
		bash $(TOOLS)/cli.sh vet; \
	done

.PHONY: proto-check
proto-check: ## fail when the committed generated code is not what proto would write
	@bash $(TOOLS)/proto-check.sh $(BUF)

.PHONY: tidy-check
tidy-check: ## fail when go.mod or go.sum of the program, of the manifests' checks or of the tests' Parquet reader is not tidy
	go mod tidy -diff
	cd deploy/kubernetes/checks && go mod tidy -diff
	cd test/lib/geoparquet && go mod tidy -diff

.PHONY: mutants
mutants: ## remove the checks in the lines changed SINCE=origin/main, or those of PACKAGES, one at a time, and list what no test notices (CHECKS=… TESTS=… SAMPLE=…)
	@go run ./test/mutants $(if $(SINCE)$(PACKAGES),$(if $(SINCE),-since $(SINCE)),-since origin/main) $(if $(CHECKS),-run '$(CHECKS)') $(if $(TESTS),-tests '$(TESTS)') $(if $(SAMPLE),-sample $(SAMPLE) -seed $(FROM)) $(PACKAGES)

##@ Bulk runs and benchmarks

.PHONY: sim
sim: ## the deterministic simulation over SEEDS seeds from FROM on, and every incident of up to four steps; with two builds: TAGS=honua_next_format
	go test -count=1 -timeout=0 $(if $(TAGS),-tags $(TAGS)) ./test/sim -run '^TestSeeds$$' -from=$(FROM) -seeds=$(SEEDS)
	GOMEMLIMIT=4GiB GOGC=400 go test -count=1 -timeout=0 ./test/incidents -depth=4 -random=2000 -v | grep -v '^=== '

.PHONY: losses
losses: ## clusters in one process that lose LOSSES leaders, and one that loses MESSAGE_LOSSES while they send messages, without the race detector; FROM is the first cluster's seed
	go test -count=1 -timeout=0 ./cluster -run '^TestLeaderLosses$$' -losses=$(LOSSES) -losses-from=$(FROM) -v | grep -v '^ *\(=== \|--- PASS: TestLeaderLosses/\)'
	go test -count=1 -timeout=0 ./cluster -run '^TestMessagesOutliveLeaders$$' -message-losses=$(MESSAGE_LOSSES) -v | grep -v '^ *=== '

.PHONY: stories
stories: ## play STORIES random stories against real nodes, and compare each plan with what readers get
	go test -count=1 -timeout=0 ./test/stories -stories=$(STORIES)

.PHONY: fuzz
fuzz: ## run each fuzz target for FUZZTIME
	@bash $(TOOLS)/fuzz.sh $(FUZZTIME)

.PHONY: chaos
chaos: ## about 35 minutes of kills, partitions, power losses and the like on real clusters, checked offline; needs root (CHAOS_FLAGS='--seed 7')
	CGO_ENABLED=0 go run ./test/chaos/cmd/honua-chaos run $(CHAOS_FLAGS)

.PHONY: soak
soak: ## chaos for hours, with three nodes and with five; needs root (SOAK_MINUTES=…)
	CGO_ENABLED=0 go run ./test/chaos/cmd/honua-chaos run --minutes $(SOAK_MINUTES) --nodes 3 $(CHAOS_FLAGS)
	CGO_ENABLED=0 go run ./test/chaos/cmd/honua-chaos run --minutes $(SOAK_MINUTES) --nodes 5 $(CHAOS_FLAGS)

.PHONY: chaos-planted
chaos-planted: ## plant one defect after the other and see that chaos finds it; needs root (CHAOS_FLAGS='--only vote')
	CGO_ENABLED=0 go run ./test/chaos/cmd/honua-chaos planted $(CHAOS_FLAGS)

.PHONY: test-rolling
test-rolling: ## restart three nodes one after another, ROUNDS times, under 20 writes and 200 reads a second
	go test -count=1 -run '^TestRollingRestartUnderLoad$$' -timeout 30m ./test/recovery -v -rounds $(ROUNDS)

.PHONY: test-swaps
test-swaps: ## 100 clients read from PostGIS while 200 commits are deployed; Debian packages needed
	go test -count=1 -tags system -run '^TestDeploymentsUnderLoad$$' -timeout 30m ./test/system -deployments 200

.PHONY: corruptions
corruptions: ## damage CORRUPTIONS files of the nodes of a running cluster, one after the other; Debian packages needed
	go test -count=1 -tags system,slow -run '^TestCorruptions$$' -timeout 0 ./test/system -v -corruptions $(CORRUPTIONS) | grep -v '^ *\(=== \|--- the end\)'

.PHONY: bench
bench: ## measure real clusters on this machine; results in dist/bench (BENCH_FLAGS='-run gooddisks -n 20')
	go run ./test/bench $(BENCH_FLAGS)

.PHONY: bench-go
bench-go: ## the packages' own benchmarks, summarised by benchstat (BENCHCOUNT=…)
	@out=$$(mktemp); trap 'rm -f "$$out"' EXIT; \
	go test -run '^$$' -bench . -benchmem -count=$(BENCHCOUNT) ./... | tee "$$out"; \
	go tool -modfile=$(TOOLS)/go.mod benchstat "$$out"

.PHONY: bench-compare
bench-compare: ## compare dist/bench/results.txt with an earlier one (BASE=…)
	@test -n '$(BASE)' || { echo 'name the earlier results: make bench-compare BASE=old/results.txt' >&2; exit 1; }
	go tool -modfile=$(TOOLS)/go.mod benchstat '$(BASE)' dist/bench/results.txt

##@ Releases

RELEASE_STAGES := test test-race test-race-rest test-long test-slow test-bulk sim losses stories test-system test-kubernetes test-packages
STAGES         ?= $(RELEASE_STAGES)
UNKNOWN_STAGES  = $(filter-out $(RELEASE_STAGES),$(STAGES))

.PHONY: test-release
test-release: ## before a release: every stage with a random seed, and a list of those that failed; needs root (STAGES='sim losses')
	$(if $(UNKNOWN_STAGES),$(error unknown stage $(UNKNOWN_STAGES); the stages are $(RELEASE_STAGES)))
	@MAKE='$(MAKE)' bash $(TOOLS)/stages.sh 'make test-release STAGES=' $(STAGES)

.PHONY: test-race-rest
test-race-rest: ## the race detector for every package, with all seeds; needs a C compiler
	@bash $(TOOLS)/test.sh race-rest

.PHONY: test-slow
test-slow: $(TEST_BIN) ## the long scenarios with real clusters, most tests in Chromium, and one round of chaos; needs root and Debian packages
	@bash $(TOOLS)/test.sh slow

.PHONY: test-bulk
test-bulk: ## real clusters with data and commits in bulk, further builds of the program, and the slow tests of test tools
	@bash $(TOOLS)/test.sh bulk

.PHONY: test-docker
test-docker: ## a cluster of containers, deployed to, killed, cut off and out of memory; needs Docker, docker-compose, curl and jq
	deploy/docker/test.sh
	CGO_ENABLED=0 go test -count=1 -tags docker ./test/containers

.PHONY: test-systemd
test-systemd: ## a cluster on three hosts with systemd, installed by the docs, killed and out of room; needs root, Docker, debootstrap and jq
	deploy/systemd/test.sh

.PHONY: test-kubernetes-cluster
test-kubernetes-cluster: ## install on a real Kubernetes with three nodes, restart and upgrade there; needs root, Docker and Debian packages, and 20 minutes of CPU time to build Kubernetes once
	test/kubernetes/test.sh

.PHONY: test-packages
test-packages: ## make the packages and install them on three fresh Debian hosts; needs root, debootstrap and rpm
	LDFLAGS='$(LDFLAGS)' deploy/packages/test.sh

.PHONY: packages
packages: ## write archives for Linux, macOS and Windows, .deb and .rpm to dist, for amd64 and arm64, with the Helm chart, checksums and SBOMs
	LDFLAGS='$(LDFLAGS)' deploy/packages/build.sh dist

.PHONY: sbom
sbom: build ## write what bin/honua is built from to dist/honua.spdx.json, and check the licences
	@mkdir -p dist
	cd $(TOOLS) && go run ./sbom -check -version "$$($(CURDIR)/$(BIN) version | cut -d' ' -f2)" -o $(CURDIR)/dist/honua.spdx.json $(CURDIR)/$(BIN)
