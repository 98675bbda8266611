# internal/test/README.md says what to run when. A target with several suites runs all of them, also after a failure.
# macOS has make 3.81, bash 3.2 and the tools of BSD, so use nothing newer and no options of GNU.

GO ?= go
FUZZTIME ?= 10s
GOVULNCHECK ?= golang.org/x/vuln/cmd/govulncheck@v1.11.0
ACTIONLINT ?= github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
GOTESTSUM ?= gotest.tools/gotestsum@v1.13.0

# The last release: 0.10.0.
RELEASED := c35ce385

# Folders with a go.mod of their own, next to the module itself.
MODULES := controller tools integration benchmarks benchmarks/parts benchmarks/lanes examples/frameworks deploy/kubernetes deploy/prometheus internal/test/journey/service

# The modules of tools/lint.work, next to the module itself.
WORKSPACE := benchmarks integration internal/test/journey/service
GOLANGCI := $(CURDIR)/bin/golangci-lint run --config $(CURDIR)/.golangci.yml

# The packages that services link. They must also compile for Windows.
SERVICE_PACKAGES := . ./bgconfig/... ./bggrpc/... ./bghttp/... ./bgotel/... ./job/... ./mq/... ./registry/... ./rpc/... ./sdk/... ./tracing/... ./worker/...

# The journeys to run: all, or short.
ROWS ?= all

# The first seed of the simulated world, and the number of stories.
SEED ?= 1
N ?= 300

# The stories to run, as for go test -run. With SEEDS=20, each runs with so many seeds and is judged by its rate.
RUN ?= .
SEEDS ?= 0
STORIES := cmd/bluegreen/internal/stories

# The packages that use dubbo-go, nacos-sdk-go or grpc-go.
ADAPTERS ?= ./rpc/... ./registry/... ./internal/nacos/... ./sdk/nacos ./bgconfig ./bggrpc

# The libraries that make upstream tests, each with the branch that gets its changes first.
BRANCHES := dubbo.apache.org/dubbo-go/v3@develop github.com/nacos-group/nacos-sdk-go/v2@master google.golang.org/grpc@master \
	github.com/apache/rocketmq-client-go/v2@master github.com/apache/rocketmq-clients/golang/v5@master

# The suites of internal/test and the examples test the product as a whole, so make slow-tests runs them.
SUITES := ./internal/test/... ./examples/...
QUICK_PACKAGES = $(filter-out $(shell $(GO) list -e $(SUITES) ./$(STORIES)),$(shell $(GO) list -e ./...))
SLOWEST := ./internal/control/release ./cmd/bluegreen ./mq/rmq

# These packages and their tests start no goroutine, so the race detector would only slow them down.
SEQUENTIAL := internal/rules/condition|internal/input/[a-z]+
VERDICT_SIMULATIONS := VerdictsUnderProductionConditions|AbortRatesOfSimulatedReleases|EdgesOfRetests|LuckyRetest|HealthVerdictForEachScenario|SickHost(Explains|DoesNotHide)|VerdictNamesTheChain|CodeThatIsThreeTimes|ColdCacheIsNot
SEQUENTIAL_TESTS := ^Test(Model(RollsBack|KeepsInvariants|Finds)|$(VERDICT_SIMULATIONS))

# This suite starts dozens of processes, too many for the race detector on two cores.
MULTIPROCESS := internal/test/(leaksuite|journey)

# These simulations would take ten minutes with the race detector.
FLEETS := internal/test/(regload|scale|sim)|cmd/bluegreen/internal/stories

UNRACED := /($(SEQUENTIAL)|$(MULTIPROCESS)|$(FLEETS))$$

# No service links these packages. make race has a sample of their tests, and make race-engine all of them.
ENGINE := bluegreen/(cmd|control|devstack|examples|internal/(control|crossings|test))(/|$$)

# The sample: a release with its command, killed and concurrent runners, an abort, a rollback and the poller of the panel.
SAMPLE_PACKAGES := ./internal/control/release ./internal/control/panel/state ./cmd/bluegreen
SAMPLE_TESTS := Apply ReleaseRunsToCompletion ReleaseSurvivesKilledRunners ConcurrentRunnersDoNotDuplicateWork BadCodeIsAborted AbortDuringDeployment \
	RollbackAfterCompletion PollKeepsTheChannelsInAnOutage AbortReplacesRunningOperation

# The YAML library would take more than half of the runner's time with the race detector. Each call has its own
# parser, and reaches the caller's values through package reflect, which the detector still watches.
RACE := -race -gcflags=go.yaml.in/yaml/v3=-race=false -vet=off -p 4 -timeout 40m -skip '$(SEQUENTIAL_TESTS)'

# In fake time, the race detector of Go 1.26 can crash if two threads fire timers at once: https://go.dev/issue/78156.
# A goroutine fires a timer itself if that is already due, as after any late tick. So such tests get one thread.
ONE_THREAD := -cpu 1
FAKE_TIME = $(shell $(GO) list -e -test -f '{{.ImportPath}} {{.Deps}}' ./... | sed -n 's,^\([^ ]*\)\.test .*testing/synctest.*,\1,p')

# $(call race,PACKAGES) runs their quick and slow tests, and sets the variable failed of the shell.
race = $(call race-groups,$(shell printf '%s\n' $(1) | grep -vE '$(UNRACED)'),$(FAKE_TIME))
race-groups = BLUEGREEN_SLOW=1 $(GO) test $(RACE) -short $(ONE_THREAD) $(filter $(2),$(1)) || failed=1; \
	BLUEGREEN_SLOW=1 $(GO) test $(RACE) -short $(filter-out $(2),$(1)) || failed=1

# $(call alternatives,WORDS) joins them for a regular expression.
alternatives = $(shell echo $(1) | tr ' ' '|')

# The tests that call tier.$(TIER), in the folders IN but not in EXCEPT.
IN ?= .
EXCEPT ?=
MARKED_FILES = $(filter-out $(EXCEPT:%=%/%) $(MODULES:%=./%/%),$(shell grep -rlF --include='*_test.go' 'tier.$(TIER)(t)' $(IN)))
MARKED_TESTS = $(call alternatives,$(sort $(shell grep -hoE '^func Test[A-Za-z0-9_]*|tier\.$(TIER)' $(MARKED_FILES) | awk '/^func/ {name = $$2; next} {print name}')))
MARKED_FOLDERS = $(sort $(patsubst %/,%,$(dir $(MARKED_FILES))))
UNRACED_FOLDERS = $(shell printf '%s\n' $(MARKED_FOLDERS) | grep -E '$(UNRACED)')
RACED_FOLDERS = $(filter-out $(UNRACED_FOLDERS),$(MARKED_FOLDERS))

.DEFAULT_GOAL := help
.PHONY: help test slow-tests race race-engine library-races upstream upstream-releases upstream-branches upstream-requirements processes stories story-program world journeys comparison real-journeys lint lint-tests linters cross-vet vuln api screenshots integration kubernetes other-servers soak soak-packages shop fuzz bench figures clean

help: ## Show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-14s %s\n", $$1, $$2}'

# The slowest packages start first. The time limit is for tests that hang, not for slow machines.
# Go caches the results, but cannot see the inputs of a program that a test builds. Such tests are in make processes.
test slow-tests: export GOGC ?= 400
test: bin/gotestsum ## The quick tests; needs Go alone. ARGS=-count=1 ignores cached results
	@bin/gotestsum --format pkgname --format-hide-empty-pkg --hide-summary skipped --jsonfile bin/test.json -- -short -vet=off -p 4 -timeout 40m $(ARGS) $(SLOWEST) $(QUICK_PACKAGES)
	@echo 'Tests that took over 5 s:'
	@bin/gotestsum tool slowest --threshold 5s --jsonfile bin/test.json

bin/gotestsum:
	GOBIN=$(CURDIR)/bin $(GO) install $(GOTESTSUM)

slow-tests: TIER := Slow
slow-tests: ## The models, the simulations and the suites of the whole product; needs Go alone
	$(GO) test -short -vet=off -p 4 -timeout 40m $(ARGS) $(SUITES) ./$(STORIES) || failed=1; \
	$(GO) test -vet=off -p 4 -timeout 40m -run '^($(MARKED_TESTS))$$' $(ARGS) $(MARKED_FOLDERS) || failed=1; \
	test -z "$$failed"

race race-engine processes: export GORACE := suppressions="$(CURDIR)/tools/race.supp"
race: ## The SDK and a sample of the engine with the race detector; needs gcc or clang
	@$(call race,$(shell $(GO) list -e ./... | grep -vE '$(ENGINE)')); \
	$(GO) test $(RACE) $(ONE_THREAD) -run '^Test($(call alternatives,$(SAMPLE_TESTS)))$$' $(SAMPLE_PACKAGES) || failed=1; \
	$(GO) test $(RACE) $(ONE_THREAD) -run TestNamedStories/good_code ./$(STORIES) || failed=1; \
	test -z "$$failed"

# The tests of the controller read its chart, which is outside their module, hence -count=1.
race-engine: ## The engine, the command and the controller with the race detector
	@$(call race,$(shell $(GO) list -e ./... | grep -E '$(ENGINE)')); \
	$(GO) test -C controller $(RACE) $(ONE_THREAD) -count=1 ./cmd/... ./internal/... || failed=1; \
	test -z "$$failed"

processes: TIER := Processes
processes: ## The tests that start programs or wait on the real clock, most with the race detector; IN=./rpc
	$(if $(RACED_FOLDERS),$(GO) test $(RACE) -count=1 -run '^($(MARKED_TESTS))$$' $(RACED_FOLDERS) || failed=1;) \
	$(if $(UNRACED_FOLDERS),$(GO) test -vet=off -p 4 -timeout 40m -count=1 -run '^($(MARKED_TESTS))$$' $(UNRACED_FOLDERS) || failed=1;) \
	test -z "$$failed"

# Each race of a library fails its test here, so only the build and racecheck decide.
library-races: ## The adapters without tools/race.supp: finds races between this module and a library
	rm -rf bin/races && mkdir -p bin/races
	$(GO) test $(RACE) -run '^$$' $(ADAPTERS) ./mq/rmq/...
	-GORACE='log_path="$(CURDIR)/bin/races/log" exitcode=0' $(GO) test $(RACE) -count=1 $(ADAPTERS) ./mq/rmq/... >bin/races.txt
	$(GO) run ./internal/test/races/racecheck bin/races

upstream: ## The adapters and whole releases with the newest releases and the main branches of the libraries; needs JDK 25 and Maven
	@$(MAKE) -k -j1 upstream-releases upstream-branches upstream-requirements

# Tests build programs from several modules, so a copy of the repository gets the VERSIONS in each of them.
# A defect that a library has mended is news, not a failure. Only a real proxy serves rocketmq-clients.
DEFECT_TESTS := ^Test(DubboStillHasTheDefects|BuiltInConsistentHashKeepsOneRing)$$
PROXY_RELEASES := ^Test(Settings|ConsumersOnRealProxy)$$/^(5.5_KV_pop|release)$$
upstream-releases: VERSIONS = $(foreach branch,$(BRANCHES),$(firstword $(subst @, ,$(branch)))@upgrade)
upstream-branches: VERSIONS = $(BRANCHES)
upstream-releases upstream-branches:
	copy=$$(mktemp -d) && trap 'rm -rf "$$copy"' EXIT && tar -cf - --exclude ./.git --exclude ./bin . | tar -xf - -C "$$copy" && cd "$$copy" || exit; \
	for module in . integration internal/test/journey/service; do $(GO) -C $$module get $(VERSIONS) && $(GO) -C $$module mod tidy || exit; done; \
	$(GO) test -vet=off -count=1 -run '$(DEFECT_TESTS)' ./rpc/internal/workaround; \
	$(GO) test -vet=off -count=1 -p 4 -timeout 40m -skip '$(DEFECT_TESTS)' $(ARGS) $(ADAPTERS) ./mq/rmq/... ./mq/rmq5 || failed=1; \
	$(GO) test -vet=off -count=1 -timeout 30m -run '^TestQuickRelease$$' ./internal/test/journey || failed=1; \
	BLUEGREEN_REQUIRE_REAL=1 BLUEGREEN_SETTINGS=1 $(GO) test -C integration -vet=off -count=1 -timeout 30m -p 1 -run '$(PROXY_RELEASES)' ./settings ./mqproxy || failed=1; \
	test -z "$$failed"

DIRECT_REQUIREMENTS = $(shell awk 'NF == 2 && $$2 ~ /^v[0-9]/ {print $$1}' go.mod)
upstream-requirements: export GOFLAGS := $(shell $(GO) env GOFLAGS) -modfile=$(CURDIR)/bin/upstream.mod -mod=mod
upstream-requirements:
	mkdir -p bin && cp go.mod bin/upstream.mod && cp go.sum bin/upstream.sum
	$(GO) get $(DIRECT_REQUIREMENTS:%=%@upgrade)
	$(GO) build ./...
	$(GO) test -vet=off -count=1 -run 'Query|EachKindOfGate' ./internal/control/verdict/promquery ./internal/control/verdict

# These flags change Go's runtime, so that a seed replays its run. They are empty where that is impossible.
REPLAY_FLAGS = $(GO) run ./internal/test/replay/overlay bin/overlay

# After a panic, the exit code is 2, and no test can print its command.
RUN_STORIES = cd $(STORIES) && "$(CURDIR)/bin/stories.test" -seed $(SEED) -journals "$(CURDIR)/bin/journals"
EXPLAIN_PANIC = { test $$? -ne 2 || { echo 'the last story was:'; cat "$(CURDIR)/bin/journals/running.txt"; }; false; }

story-program:
	@mkdir -p bin/journals && : >bin/journals/running.txt
	flags=$$($(REPLAY_FLAGS)) && $(GO) test $$flags -vet=off -c -o bin/ ./internal/test/replay ./$(STORIES)

stories: story-program ## The stories of the simulated world; a seed replays its run. RUN=TestNamedStories/good_code SEED=1, SEEDS=20, ARGS=-update
	$(if $(filter .,$(value RUN)),bin/replay.test)
	$(RUN_STORIES) $(if $(BLUEGREEN_SOAK),,-test.short) -test.run '$(value RUN)' -seeds $(SEEDS) $(ARGS) || $(EXPLAIN_PANIC)

world: story-program ## Whole releases with random faults on a virtual clock; SEED=1 N=300, or STORY='outage/40s@deploy-blue'
	$(RUN_STORIES) -test.run 'TestRandomStories$(if $(STORY),,|TestRandomTrains|TestRandomNights|TestRandomDays|TestColoursThatDiffer)' -n $(N) -story '$(STORY)' || $(EXPLAIN_PANIC)

journeys: ## Releases as users run them: the built command, real processes, default gates; ROWS=short
	BLUEGREEN_JOURNEYS=$(ROWS) $(GO) test -vet=off -count=1 -v -parallel 10 -timeout 1h -skip TestQuickRelease ./internal/test/journey

comparison: ## One program without the SDK, with the last release and with the working tree; lists their open ports; needs the Git history
	cd internal/test/comparison && BLUEGREEN_RELEASED=$(RELEASED) $(GO) test -vet=off -count=1 -parallel 20 -timeout 30m $(ARGS)

real-journeys: ## All journeys on a real Nacos and RocketMQ, and some on a Nacos cluster
	cd integration && BLUEGREEN_JOURNEYS=all $(GO) run ./cmd/suites -v -timeout 2h ./journeys

lint: ## gofmt, golangci-lint (pinned), package arrows, documents, workflows, scripts, alert rules
	@$(MAKE) -k lint-tests linters

# go test does not notice changed files outside of a module, hence -count=1.
lint-tests:
	for module in tools deploy/kubernetes deploy/prometheus; do $(GO) test -C $$module -count=1 ./... || failed=1; done; \
	test -z "$$failed"

linters: bin/golangci-lint
	@bad=$$(gofmt -l .); test -z "$$bad" || { echo "not formatted, run gofmt -w .:" $$bad >&2; failed=1; }; \
	$(GO) run $(ACTIONLINT) .github/workflows/*.yml || failed=1; \
	echo "golangci-lint in . $(WORKSPACE)"; \
	GOWORK=$(CURDIR)/tools/lint.work $(GOLANGCI) ./... $(WORKSPACE:%=./%/...) || failed=1; \
	for module in $(filter-out $(WORKSPACE),$(MODULES)); do \
		echo "golangci-lint in $$module"; \
		(cd $$module && $(GOLANGCI) ./...) || failed=1; \
	done; test -z "$$failed"

cross-vet: ## The checks of go vet for macOS, with the tests, and for the packages of services on Windows
	$(GO) build -C tools -o $(CURDIR)/bin/ ./crossvet
	bin/crossvet -test darwin/arm64 ./... || failed=1; \
	bin/crossvet windows/amd64 $(SERVICE_PACKAGES) || failed=1; \
	test -z "$$failed"

bin/golangci-lint: tools/go.mod
	@echo 'building golangci-lint: takes some minutes, once'
	$(GO) build -C tools -ldflags='-s -w' -o $(CURDIR)/bin/ github.com/golangci/golangci-lint/v2/cmd/golangci-lint

# The other modules are not linked into services, the command or the controller.
vuln: ## Published advisories for the code of the module and the controller; needs a network, or VULNFLAGS="-db file:///copy"
	$(GO) run $(GOVULNCHECK) $(VULNFLAGS) ./... || failed=1; \
	(cd controller && $(GO) run $(GOVULNCHECK) $(VULNFLAGS) ./...) || failed=1; \
	test -z "$$failed"

api: ## The documented Go names of the last release that are gone or changed; needs the Git history
	$(GO) build -C tools -o $(CURDIR)/bin/ ./apicheck
	old=$$(mktemp -d) && trap 'rm -rf "$$old"' EXIT && git archive $(RELEASED) | tar -x -C "$$old" && bin/apicheck "$$old" . tools/apicheck/documented.txt

screenshots: ## The pictures of the panel in the READMEs; needs Chromium, and the ports of bluegreen dev
	$(GO) build -o bin/ ./cmd/bluegreen
	PATH="$(CURDIR)/bin:$$PATH" tools/screenshots.sh

integration: ## Suites against a real Nacos, RocketMQ and ZooKeeper; needs JDK 25, Maven, Chromium and the Git history
	cd integration && BLUEGREEN_RELEASED=$(RELEASED) $(GO) run ./cmd/suites $(ARGS)

kubernetes: ## The tests of the controller, also with its chart on a real control plane; needs etcd, kube-*, kubectl and helm
	$(GO) test -C controller -count=1 ./cmd/... ./internal/... ./e2e/internal/... || failed=1; \
	BLUEGREEN_KUBERNETES=1 $(GO) test -C controller -count=1 -timeout 3h $(ARGS) ./e2e || failed=1; \
	test -z "$$failed"

other-servers: ## A release on ten settings of the servers, the message ledger on RocketMQ 4.9, and all suites with a login
	cd integration || exit; \
	BLUEGREEN_SETTINGS=1 $(GO) test -count=1 -v -parallel 2 -timeout 2h ./settings || failed=1; \
	BLUEGREEN_ROCKETMQ=4 $(GO) run ./cmd/suites ./mqledger ./shop || failed=1; \
	BLUEGREEN_NACOS_LOGIN=1 $(GO) run ./cmd/suites $(ARGS) || failed=1; \
	test -z "$$failed"

# make -n runs each line that calls make, so these lines call nothing else.
soak: ## The long form of all tests: exhaustive models, thousands of schedules; takes hours
	BLUEGREEN_SOAK=1 $(MAKE) -k -j1 soak-packages stories integration kubernetes journeys || failed=1; \
	$(MAKE) -k -j1 other-servers real-journeys || failed=1; \
	test -z "$$failed"

soak-packages:
	$(GO) test -vet=off -count=1 -timeout 5h ./... || failed=1; \
	$(GO) test -C benchmarks -count=1 -timeout 1h ./release || failed=1; \
	test -z "$$failed"

shop: ## A whole release on the built-in servers; ARGS="-fast"
	$(GO) run ./examples/shop $(ARGS)

fuzz: ## Each fuzz target for FUZZTIME (10s)
	@grep -rEo '^func Fuzz[A-Za-z0-9_]+' --include='*_test.go' $(MODULES:%=--exclude-dir=%) . | sed -E 's,/[^/]*:func , ,' | \
	{ while read -r folder target; do \
		echo "$$folder $$target"; $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) "$$folder" || failed=1; \
	done; test -z "$$failed"; }

bench: ## Benchmarks with allocations, and those against other libraries
	$(GO) test -run '^$$' -bench . -benchmem ./... || failed=1; \
	$(GO) test -C benchmarks -run '^$$' -bench . -benchmem ./... || failed=1; \
	test -z "$$failed"

figures: ## Measure the tables of docs/performance.md again; needs a quiet machine
	BLUEGREEN_BENCH=update $(GO) test -C benchmarks -count=1 -p 1 -timeout 30m ./... || failed=1; \
	BLUEGREEN_BENCH=update $(GO) test -C benchmarks/parts -count=1 -timeout 30m -tags rivals ./... || failed=1; \
	test -z "$$failed"

clean: ## Remove bin/
	rm -rf bin
