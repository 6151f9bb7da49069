# Bare `make` prints the targets.
GO ?= go
TAGS ?= synctests# makes the Kafka client of the tests hold no mutex across a wait, as virtual time needs

BENCHSTAT = v0.0.0-20260908200009-22c9c6c9d4da

.PHONY: help
help: ## print this list
	@awk -F':.*## ' '/^[a-z-]+:.*## /{printf "  make %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: demo
demo: ## kill a partition's leader under load and watch
	$(GO) run ./examples/failover

.PHONY: test
test: ## the README's test command as the merge gate runs it; about two minutes
	.ci/run test

.PHONY: race
race: ## the tests, also those of groups in virtual time, under the race detector, as the merge gate runs them
	.ci/run race

.PHONY: whole
whole: ## all tests with all their cases, where `make test` runs a sample: long tables, seeds, real files
	BROKERSIM_WHOLE=1 $(GO) test -tags $(TAGS) -count=1 -timeout 30m ./...

.PHONY: often
often: ## what depends on timing, a hundred times over
	$(GO) test -tags $(TAGS) -count=100 -timeout 60m . ./scenarios/... ./brokertest ./broker ./coordinator ./replication

.PHONY: shaken
shaken: ## the tests of PACKAGES, COUNT times (default 10), with a scheduler that holds goroutines back
	.ci/shake $(GO) test -tags $(TAGS) -vet=off -cpu 1 -short -count=$(or $(COUNT),10) -timeout 3h $(or $(PACKAGES),. ./scenarios/... ./brokertest)

.PHONY: sim
sim: ## whole clusters through misfortunes drawn from SEEDS seeds (default 100), from SEED on
	$(GO) run ./simulation/night -seeds $(or $(SEEDS),100) -seed $(or $(SEED),1)

.PHONY: kills
kills: ## kill `brokersim up` for SECONDS (default 60), with clients beside it; SEED repeats the moments
	./.ci/kills $(or $(SECONDS),60) $(SEED)

.PHONY: fuzz
fuzz: ## each fuzz target with FUZZ inputs (default 1000000x)
	./.ci/fuzz $(or $(FUZZ),1000000x)

.PHONY: models
models: ## the tests whose cases are drawn, each CHECKS times (default 2000; of themselves they do a hundred)
	./.ci/models $(or $(CHECKS),2000)

.PHONY: rewrite
rewrite: ## rewrite the expectations of the scenario files; read the diff before committing it
	$(GO) test ./replication ./coordinator/state ./consumergroup -rewrite

.PHONY: dump-check
dump-check: ## Kafka's own log-dump tool on our files, where there is Java (and Maven, to fetch it)
	.ci/must-run -C compat -tags $(TAGS) -run Dump ./kafka

.PHONY: compat
compat: ## Go clients other than ours, in groups over TCP (a module of its own)
	.ci/run clients

.PHONY: browser
browser: ## the page in a real browser, chromium (a module of its own)
	.ci/run browser

.PHONY: bench
bench: ## every benchmark once
	$(GO) test -run '^$$' -bench . -benchtime 1x ./...

.PHONY: bench-report
bench-report: ## measures, and rewrites bench/RESULTS.md and the figures in the docs; a quarter of an hour, or ONLY=start,ack
	$(GO) run ./bench/report -runs $(or $(RUNS),5) -only '$(ONLY)'

.PHONY: bench-docs
bench-docs: ## rewrites the same from bench/figures.txt, without measuring
	$(GO) run ./bench/report -runs 0

# What a change to the write path is likely to move, six times over as benchstat wants it.
BENCH_COMPARED = $(GO) test -run '^$$' -bench '^Benchmark(Limit|Append|EndToEnd)|^BenchmarkProduce/on=(memory|disk)/acks=all' -benchtime 0.3s -count 6 ./bench

.PHONY: bench-baseline
bench-baseline: ## what bench-compare compares with: run it before a change
	$(BENCH_COMPARED) | tee bench/baseline.txt

.PHONY: bench-compare
bench-compare: ## what a change did since bench-baseline, told by benchstat
	$(BENCH_COMPARED) > bench/changed.txt || { cat bench/changed.txt; exit 1; }
	$(GO) run golang.org/x/perf/cmd/benchstat@$(BENCHSTAT) bench/baseline.txt bench/changed.txt

.PHONY: api
api: ## whether programs written against earlier releases still compile
	.ci/api

.PHONY: lint
lint: ## gofmt, go vet, golangci-lint and shellcheck
	.ci/run format vet lint

.PHONY: ci
ci: ## the merge gate, which decides whether a change lands
	.ci/run

.PHONY: nightly
nightly: ## the slow and the random checks, or only STEPS="fuzz java"
	.ci/nightly $(STEPS)
