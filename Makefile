# Bare `make` prints the targets.
GO ?= go
TAGS ?= synctests# with this tag franz-go holds no mutex while it waits, which virtual time requires

BENCHSTAT = v0.0.0-20260908200009-22c9c6c9d4da

.PHONY: help
help: ## print this list
	@awk -F':.*## ' '/^[a-z-]+:.*## /{printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: demo
demo: ## kill a partition's leader under load and watch
	$(GO) run ./examples/failover

.PHONY: test
test: ## run the tests that need only Go, including those of groups and RocketMQ in virtual time
	RAPID_SEED=1 $(GO) test -tags $(TAGS) -count=1 ./...

.PHONY: race
race: ## run the tests under the race detector
	.ci/run race

.PHONY: test-full
test-full: ## run every case of every test (`make test` runs a sample of long tables, seeds and real files)
	BROKERSIM_WHOLE=1 $(GO) test -tags $(TAGS) -count=1 -timeout 30m ./...

.PHONY: stress
stress: ## run the timing-dependent tests 100 times
	$(GO) test -tags $(TAGS) -count=100 -timeout 60m . ./scenarios/... ./brokertest ./broker ./coordinator ./replication

.PHONY: stress-sched
stress-sched: ## run the tests of PACKAGES COUNT times (default 10) with a scheduler that delays goroutines at random
	.ci/shake $(GO) test -tags $(TAGS) -vet=off -cpu 1 -short -count=$(or $(COUNT),10) -timeout 3h $(or $(PACKAGES),. ./scenarios/... ./brokertest)

.PHONY: sim
sim: ## run whole clusters under random faults, with SEEDS seeds (default 100) starting at SEED
	$(GO) run ./simulation/night -seeds $(or $(SEEDS),100) -seed $(or $(SEED),1)

.PHONY: exact
exact: ## check that a seed repeats a run exactly under `brokersim test`
	.ci/exact

.PHONY: kills
kills: ## kill `brokersim up` repeatedly under client load for SECONDS (default 60); SEED repeats the timing
	./.ci/kills $(or $(SECONDS),60) $(SEED)

.PHONY: fuzz
fuzz: ## run each fuzz target with FUZZ inputs (default 1000000x)
	./.ci/fuzz $(or $(FUZZ),1000000x)

.PHONY: models
models: ## run each property test with CHECKS cases (default 2000; a plain test run uses 100)
	./.ci/models $(or $(CHECKS),2000)

.PHONY: rewrite
rewrite: ## regenerate the expected output of the data-driven tests; read the diff before committing it
	$(GO) test ./replication ./coordinator/state ./consumergroup ./broker/internal/sharepartition -rewrite

.PHONY: dump-check
dump-check: ## read our log files with Kafka's dump tool; needs Java, and Maven to fetch Kafka
	.ci/must-run -C compat -tags $(TAGS) -run Dump ./kafka

.PHONY: compat
compat: ## test other Go clients in consumer groups over TCP (a separate module)
	.ci/run clients

.PHONY: browser
browser: ## test the viewer in Chromium (a separate module)
	.ci/run browser

.PHONY: playground
playground: ## build the course and the viewer with a cluster in WebAssembly, as static files in DIR (default cmd/playground/site)
	$(GO) run ./cmd/playground $(or $(DIR),cmd/playground/site)

.PHONY: release
release: ## build static binaries, Python wheels and checksums in dist, for all systems or TARGETS="linux/amd64"
	.ci/release $(TARGETS)

.PHONY: image
image: ## build the container image as dist/brokersim-image.tar, without Docker; takes IMAGE=name:tag and ARCH=arm64
	$(GO) run -C deploy ./image $(if $(IMAGE),-tag $(IMAGE)) $(if $(ARCH),-arch $(ARCH)) $(if $(VERSION),-version $(VERSION))

.PHONY: test-image
test-image: ## build the ZooKeeper client's image for deploy/test-cluster, as dist/zkcreate-image.tar
	$(GO) run -C deploy ./image -zkcreate -o ../dist/zkcreate-image.tar -tag $(or $(CLIENT_IMAGE),localhost/brokersim-zkcreate:dev) $(if $(ARCH),-arch $(ARCH))

.PHONY: kubernetes-yaml
kubernetes-yaml: ## regenerate deploy/kubernetes.yaml from the chart; needs helm
	.ci/must-run -C deploy . -run PlainYAML -rewrite

.PHONY: bench
bench: ## run every benchmark once
	$(GO) test -run '^$$' -bench . -benchtime 1x ./...

.PHONY: bench-report
bench-report: ## measure, and update bench/RESULTS.md and the figures in the docs; about an hour, or less with ONLY=edit,groups
	$(GO) run ./bench/report -runs $(or $(RUNS),5) -only '$(ONLY)'

.PHONY: bench-docs
bench-docs: ## update the same files from bench/figures.txt, without measuring
	$(GO) run ./bench/report -runs 0

# The benchmarks that a change to the write path is likely to affect. benchstat needs six runs of each.
BENCH_COMPARED = $(GO) test -run '^$$' -bench '^Benchmark(Limit|Append|EndToEnd)|^BenchmarkProduce/on=(memory|disk)/acks=all' -benchtime 0.3s -count 6 ./bench

.PHONY: bench-baseline
bench-baseline: ## record the baseline for bench-compare; run it before a change
	$(BENCH_COMPARED) | tee bench/baseline.txt

.PHONY: bench-compare
bench-compare: ## compare the write path with the baseline, using benchstat
	$(BENCH_COMPARED) > bench/changed.txt || { cat bench/changed.txt; exit 1; }
	$(GO) run golang.org/x/perf/cmd/benchstat@$(BENCHSTAT) bench/baseline.txt bench/changed.txt

.PHONY: api
api: ## check that programs written against earlier releases still compile
	.ci/api

.PHONY: lint
lint: ## run gofmt, go vet, golangci-lint, shellcheck, tsc, ESLint, ruff and mypy
	.ci/run format vet lint

.PHONY: ci
ci: ## run the merge gate
	.ci/run

.PHONY: nightly
nightly: ## run the slow and the randomized checks, or only STEPS="fuzz java"
	.ci/nightly $(STEPS)

# Aliases, which `make help` does not list.
.PHONY: whole often shaken
whole: test-full
often: stress
shaken: stress-sched
