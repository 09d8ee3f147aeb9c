# Strongroom's everyday commands. `make` alone lists them.

.DEFAULT_GOAL := help
# Suites that overlap take the CPU from each other's clusters.
.NOTPARALLEL:
# A target without a slash or a dot in its name is not a file.
.PHONY: $(shell grep -oE '^[a-z][a-z0-9-]*:' Makefile | tr -d :)

# build/version explains the format. Unless you set VERSION, images also get the tag that the charts in this checkout name.
VERSION ?= $(shell build/version)
ALIAS    = $(if $(filter file,$(origin VERSION)),$(shell build/version -chart))
ARCH    ?= amd64,arm64
SYSTEMS ?= linux
LDFLAGS  = $(shell build/ldflags $(VERSION))

# Binaries, tests and linters share compiled packages. test/helpers/gobuild explains the flags.
export CGO_ENABLED ?= 0
export GOFLAGS     += -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400'

# No test may dial a cloud's metadata address. test/helpers/nometadata has the same values.
export AWS_EC2_METADATA_DISABLED := true
export GCE_METADATA_HOST := 127.0.0.1:0
export IDENTITY_ENDPOINT := http://127.0.0.1:0
export IDENTITY_HEADER := none

# People who use Vault have its variables set, and they would redirect the tests.
unexport $(filter VAULT_%,$(.VARIABLES))

STATICCHECK := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.11.0

# Installs npm and a C compiler if they are missing, and runs a command with a recent Node.js.
WITH_TOOLS := node=$$(.ci/tools) && PATH=$${node:+$$node:}$$PATH
# Runs the targets that follow, also after one has failed.
EACH := --no-print-directory --keep-going

# A test's build tag says where it runs. CONTRIBUTING.md explains the tags.
SUITES     := pods ui charts faults clients services
comma      := ,
SUITE_TAGS := integration,$(subst $() ,$(comma),$(SUITES))
ALL_TAGS   := $(SUITE_TAGS),release

# The race detector runs on the cluster, the agent, and the other packages whose code or tests start goroutines.
GOROUTINES = $(or $(shell git grep --untracked --no-color -lE '^\s*go |\.Go\b|\.AfterFunc\b' -- '*.go' \
	':!test' ':!build' ':!internal/cluster' ':!internal/agent'),$(error The race targets need a git checkout))
CONCURRENT = ./internal/cluster/... ./internal/agent/... $(sort $(patsubst %/,./%,$(dir $(GOROUTINES))))
RACE_CORE  = $(filter ./internal/storage/% ./internal/backup/% ./internal/cluster/% ./internal/request/gateway,$(CONCURRENT))
RACE_SUITE = $(filter-out $(RACE_CORE) ./internal/engine% ./internal/operator% ./internal/settings% ./internal/cli/kubectl%,$(filter ./internal/%,$(CONCURRENT)))

# The one package with cgo. Without cgo, the linters see only its stub.
PKCS11 := ./cmd/strongroom-kms-pkcs11
# Includes untracked files, and leaves out deleted ones.
GOFMT = git ls-files --cached --others --exclude-standard '*.go' | grep -vxF "$$(git ls-files --deleted)" | xargs gofmt -l

help: ## list these targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  make %-13s %s\n", $$1, $$2 }' Makefile

build: ui ## build bin/strongroom, its alias bin/vault, and bin/strongroom-operator
	CGO_ENABLED=0 go build -trimpath -ldflags '$(LDFLAGS)' -o bin/ ./cmd/strongroom ./cmd/strongroom-operator
	ln -sf strongroom bin/vault

pkcs11: ## build bin/strongroom-kms-pkcs11, the plugin of the pkcs11 seal; needs a C compiler
	CGO_ENABLED=1 go build -trimpath -ldflags '-s -w' -o bin/ $(PKCS11)

# ui/dist is committed, so that go install needs no Node.js.
ui: licences ## rebuild the web UI if its sources have changed; that needs Node.js
	@[ "$$(ui/scripts/sources)" = "$$(cat ui/dist/sources)" ] || $(MAKE) --no-print-directory ui/dist/app

ui/node_modules/.package-lock.json: ui/package-lock.json
	@command -v npm >/dev/null || { echo 'The web UI needs Node.js 26 or later, with npm: install it; on Debian .ci/tools does, as root.' >&2; exit 1; }
	cd ui && npm ci --no-audit --no-fund
	touch $@

.PHONY: ui/dist/app
ui/dist/app: ui/node_modules/.package-lock.json
	cd ui && npm run --silent build
	ui/scripts/sources >ui/dist/sources

# ui/answers.json has the response schemas of the OpenAPI document. A test fails if it is out of date, and the build if the types are.
ui-types: ui/node_modules/.package-lock.json ## generate the web UI's types from the server's OpenAPI document
	go test -count=1 -run TestTypesOfTheUIAreCurrent ./internal/server -update
	cd ui && npm run --silent types

# Any import can change the list of modules, so this always runs. It writes the list only if it has changed.
licences:
	go run ./build/licences

# The demo builds the other binaries itself. go run would not pass SIGTERM on to it.
demo: ## run the walkthrough on three servers and Kubernetes; KUBECONFIG=FILE uses your cluster, DEMO_EXIT=1 exits after it
	@[ -e bin/demo ] || echo "compiling the demo itself: half a minute when nothing is cached"
	@go build -ldflags '-s -w' -o bin/demo ./test/demo && exec bin/demo

check: vet ## run gofmt, vet, and the unit tests that need no Kubernetes
	@.ci/gotest check -short $$(go list ./... | grep -v /test/) ./test/repository

test: vet ## run gofmt, vet, and all tests that need neither root nor a system package
	.ci/gotest test ./...

test-core: need-root ## run what CI adds to make test: linters, the race detector on storage, and the integration tests of data safety
	@$(WITH_TOOLS) $(MAKE) $(EACH) lint generated test-race-core test-integration

test-integration: ; @.ci/suite integration

test-pods: ## run the guides and runbooks on Kubernetes nodes, and break those nodes
	@.ci/suite pods

test-ui: need-root ## rebuild the web UI, and run the browser steps that CI leaves out
	@$(WITH_TOOLS) $(MAKE) --no-print-directory ui
	@.ci/suite ui

test-charts: ## test the Helm charts, images and packages
	@.ci/suite charts

test-faults: ## inject faults into busy clusters and the operator
	@.ci/suite faults

test-clients: ## run other projects' clients, and the commands in the manual
	@.ci/suite clients

test-services: ## test with real databases, directories, key stores and plugins
	@.ci/suite services

test-race: need-root ## run the race detector on the rest of the server, and on the agent
	@$(WITH_TOOLS) .ci/race race $(SUITE_TAGS) $(RACE_SUITE)

test-race-core:
	@.ci/race race-core $(SUITE_TAGS) $(RACE_CORE)

test-all: need-root test test-rest ## run make test, make test-core, and all the suites above

test-rest: need-root
	@$(MAKE) $(EACH) test-core $(SUITES:%=test-%) test-race

test-release: export STRONGROOM_UI_AXE = all
test-release: export STRONGROOM_RACE = all
test-release: test-all test-extra ## run make test-all, then the tests with other projects, more race tests, fuzzing, simulation, lifecycle, chaos, Kine and arm64

test-extra: need-root
	@$(WITH_TOOLS) CHAOS_CLOCKS=1 $(MAKE) $(EACH) test-race-extra test-release-tag compare-developer compare-agent fuzz simulation lifecycle chaos kine arm64

test-race-extra:
	@.ci/race race-extra $(SUITE_TAGS) $(filter-out $(RACE_CORE) $(RACE_SUITE),$(CONCURRENT))

test-release-tag:
	@$(WITH_VAULT) .ci/suite release -tags $(ALL_TAGS) -p 1 -timeout 60m

need-root:
	@[ "$$(id -u)" = 0 ] || { echo 'These tests install Debian packages and start pods: run them as root, or run make test.' >&2; exit 1; }

fuzz: ## run each fuzz target for FUZZTIME (10s); RUN=PATTERN selects targets by file or name
	@TAGS=$(ALL_TAGS) .ci/fuzz '$(or $(FUZZTIME),10s)' '$(RUN)'

# KUBECONFIG=FILE uses that cluster, which needs three nodes with the images of make image. The test creates and removes
# its own namespaces there, and lists the steps that it skips because they cut a node's power.
e2e: ## install on real pods as the guides say, then break nodes and volumes; needs root
	STRONGROOM_E2E_KUBECONFIG=$(abspath $(KUBECONFIG)) go test -tags integration,pods -count=1 -timeout 40m -v -run 'TestInstall|TestSingleNode|TestPods|TestGitOps' ./test/integration/e2e

vet:
	@unformatted=$$($(GOFMT)) || exit; [ -z "$$unformatted" ] || { echo "not formatted (make fmt):"; echo "$$unformatted"; exit 1; }
	go vet ./...

lint: lint-go lint-ui ## run gofmt, vet, go fix and staticcheck on all Go code, and the web UI's type check, linter and unit tests

lint-go: vet
	@! git grep --untracked --no-color '^//go:build' -- '*_test.go' | grep -vE ':build (!?race|$(subst $(comma),|,$(ALL_TAGS)))$$' || \
		{ echo 'No target runs these tests: use one of the tags $(ALL_TAGS).' >&2; exit 1; }
	go vet -tags $(ALL_TAGS) ./...
	@.ci/gofix $(ALL_TAGS) || { echo 'go fix has changes: run make fix.' >&2; exit 1; }
	GOGC=400 go run $(STATICCHECK) -tags $(ALL_TAGS) ./...
	CGO_ENABLED=1 go vet $(PKCS11)
	go run -exec 'env CGO_ENABLED=1' $(STATICCHECK) $(PKCS11)

lint-ui: ui/node_modules/.package-lock.json
	cd ui && npm run --silent check && npm run --silent lint && npm test --silent -- --reporter=dot
	cd test/integration/ui/browser && ../../../../ui/node_modules/.bin/biome lint --error-on-warnings

generated: ## regenerate ui/dist and the output of make generate, and fail if they were out of date
	@.ci/unchanged $(MAKE) --no-print-directory generate licences ui/dist/app

fmt: ## format the Go code
	@$(GOFMT) -w

fix: ## apply the changes of go fix that make lint asks for
	.ci/gofix $(ALL_TAGS) | git apply --allow-empty

generate: ## generate deep copies, CRDs and RBAC
	go generate ./...

# FSYNC=10ms slows the disk down, with FUSE. RTT=20ms sets the round-trip time between the nodes.
bench: build ## measure speed against a bare net/http server, or against Vault with VAULT=FILE; FSYNC and RTT add delays
	go run ./test/bench $(if $(VAULT),-length 10s -vault "$(abspath $(VAULT))") $(FSYNC:%=-fsync %) $(RTT:%=-rtt %)

# SIMULATION_SEED=N sets the first seed. A run uses one core.
simulation: ## simulate Raft clusters under overlapping faults for SIMULATION_MINUTES (10), and check their logs, data and reads
	SIMULATION_MINUTES=$${SIMULATION_MINUTES:-10} go test -count=1 -timeout 0 -v -run '^TestSimulation$$' ./internal/storage/raftstore
	SIMULATION_MINUTES=2 go test -count=1 -v -run '^Test(RevertedDisks|OneWrongLeader)$$' ./internal/storage/raftstore

# CHAOS_SEED=N repeats a run. test/integration/chaos/chaos_test.go lists the other variables.
chaos: ## inject faults into a busy cluster for CHAOS_MINUTES (10), and check what its clients saw; needs root
	CHAOS_MINUTES=$${CHAOS_MINUTES:-10} go test -tags faults -count=1 -timeout 0 -v -run TestChaos ./test/integration/chaos

# LIFECYCLE_SEED=N alone repeats one run. test/integration/lifecycle/main_test.go lists the other variables.
lifecycle: ## run random administrative actions for LIFECYCLE_MINUTES (10), and check that none loses keys or a backup
	LIFECYCLE_MINUTES=$${LIFECYCLE_MINUTES:-$(if $(LIFECYCLE_SEED),0,10)} go test -tags integration -count=1 -timeout 0 -v ./test/integration/lifecycle

# RUN=pi4 or RUN=pi5 emulates only that Raspberry Pi.
arm64: ## run the walkthrough and the data of releases on the arm64 binaries, under qemu-user; needs root to install it
	go run ./test/arm64 $(RUN)

soak: ## run the operator under faults for SOAK_MINUTES (10), and check every revision of every Secret
	SOAK_MINUTES=$${SOAK_MINUTES:-10} go test -tags faults -count=1 -timeout 0 -v ./test/integration/soak

# The soak test gets frequent compactions. IDLE_MINUTES (11) covers two of the operator's status updates.
kine: export STRONGROOM_TEST_KINE = 1
kine: need-root ## test the operator on K3s' datastore, Kine with SQLite, and count what an idle installation writes there
	@$(WITH_TOOLS) go test -count=1 -timeout 30m ./internal/operator
	STRONGROOM_TEST_COMPACTION=10s SOAK_MINUTES=$${SOAK_MINUTES:-3} go test -tags faults,release -count=1 -timeout 0 -v ./test/integration/soak
	IDLE_MINUTES=$${IDLE_MINUTES:-11} go test -tags release -count=1 -timeout 0 -v ./test/integration/idle

# Without PROVIDER=FILE, micromamba installs the provider, and Terraform too if it is not on the PATH.
export TERRAFORM_PROVIDER := $(abspath $(PROVIDER))
terraform: ## apply, change, import and destroy resources with Terraform, and record its requests for make test-clients
	go test -tags $(ALL_TAGS) -count=1 -timeout 30m -v -run TestTerraform ./test/integration/terraform -record

# Without VAULT=FILE, micromamba installs Vault. RUN=TestInPlace runs one test; TestPods needs root.
export TAKEOVER_VAULT := $(abspath $(VAULT))
takeover: ## migrate a real Vault cluster to Strongroom while clients use it; needs root; VAULT=FILE selects the binary
	go test -tags $(ALL_TAGS) -count=1 -timeout 45m -v -run '$(RUN)' ./test/integration/takeover

# Without VAULT=FILE, micromamba installs Vault. test/compat/compare/README.md explains RUN, RECORD and ACCEPTED.
compare: ## send the same requests and commands to Strongroom and Vault, and print the differences; VAULT=FILE selects the binary
	@$(MAKE) $(EACH) $(addprefix compare-,$(COMPARISONS))

COMPARISONS = $(if $(RUN),$(or $(filter capabilities developer agent clients,$(RUN)),scenarios),scenarios capabilities developer agent clients)
WITH_VAULT  = vault="$(or $(abspath $(VAULT)),$$(go run ./test/compat/compare/install))" && \
	COMPARE_VAULT="$$vault" COMPARE_RECORD="$(RECORD)" COMPARE_ACCEPTED="$(ACCEPTED)"

compare-scenarios:
	@$(WITH_VAULT) go test -C test/compat/compare -tags $(ALL_TAGS) -timeout 60m -run '^Test(Compare|RecordRelease)$$/$(if $(RUN),^($(RUN))$$)'

compare-capabilities:
	@$(WITH_VAULT) go test -C test/compat/compare -tags $(ALL_TAGS) -timeout 30m -run '^TestCapabilities$$'

compare-developer:
	@$(WITH_VAULT) VAULT="$$vault" go test -count=1 -run '^Test(DeveloperCommands|KVTree|Everyday)$$' ./test/compat/compare ./internal/cli/commands/kv

compare-agent:
	@$(WITH_VAULT) go test -C test/compat/compare/agent -timeout 30m

compare-clients:
	@$(WITH_VAULT) go test -tags $(ALL_TAGS) -count=1 -timeout 30m -run '^TestExternalSecrets$$' ./test/integration/clients

# The first run builds the plugins from the module proxy. VAULT=FILE runs the same steps on that Vault.
plugins: ## build third-party plugins, and run their documented first steps
	VAULT="$(abspath $(VAULT))" go test -tags $(ALL_TAGS) -count=1 -timeout 60m -v -run Proof ./test/integration/plugins

kubelogin: ## build kubelogin, and log in with it
	go test -tags $(ALL_TAGS) -count=1 -timeout 30m -run TestKubelogin ./test/integration/clients

cert-manager: ## build cert-manager, and issue certificates with it; needs root
	go test -tags $(ALL_TAGS) -count=1 -timeout 30m -run TestCertManager ./test/integration/clients

need-apt:
	@command -v apt-get >/dev/null && command -v dpkg-deb >/dev/null || { \
	echo 'Cannot build the images without apt-get and dpkg-deb: busybox and the CA certificates come from Debian or Ubuntu.'; \
	build/image-help ARCH=$(ARCH) SYSTEMS=$(SYSTEMS) $(if $(ALIAS),,VERSION=$(VERSION)); exit 1; } >&2

# ARCH=amd64 builds one architecture.
image: need-apt ui ## build the container images as OCI archives in dist/, without Docker; needs Debian or Ubuntu
	rm -f dist/strongroom-[0-9]*.tar dist/strongroom-operator-[0-9]*.tar
	go run ./build/image -version $(VERSION) -alias '$(ALIAS)' -arch $(ARCH) -out dist

# ARCH=amd64 builds one architecture. SYSTEMS=linux,darwin adds archives for macOS. The images come first, for the checksums.
package: image package-without-images ## build deb, rpm and apk packages, archives, images, a chart repository and a K3s manifest in dist/

package-without-images: ui ## build the rest of make package, on any Linux or macOS
	go run ./build/package -version $(VERSION) -arch $(ARCH) -system $(SYSTEMS) -out dist

# With cgo, so that it sees the pkcs11 plugin.
vulncheck: ## fail if the binaries call code with a known vulnerability; VULNDB=URL names a mirror of Go's database
	go run -exec 'env CGO_ENABLED=1' $(GOVULNCHECK) $(if $(VULNDB),-db '$(VULNDB)') ./cmd/...

bump: ## set the version of the charts and the server to VERSION=X.Y.Z
	build/bump $(VERSION)
	go test -tags integration -count=1 -run Golden ./test/integration/charts -update

need-tag:
	@[ "$$(build/version)" = '$(VERSION)' ] && [ "$$(build/version -chart)" = '$(VERSION)-dev' ] || \
	{ echo 'Cannot release $(VERSION): run make bump VERSION=X.Y.Z, commit all changes, and tag that commit vX.Y.Z.' >&2; exit 1; }

release: need-tag ## empty dist/, and run make package for a tagged commit
	rm -rf dist
	@$(MAKE) --no-print-directory package

# PLAIN_HTTP=1 allows a registry without TLS. The first run checks the registry, because the images take minutes to build.
PUBLISH = go run ./build/publish -version $(VERSION) -registry '$(REGISTRY)' -plain-http=$(or $(PLAIN_HTTP),0)

publish: ## build the images and charts, and push them to REGISTRY=HOST/OWNER; without REGISTRY, run make draft
ifeq ($(origin REGISTRY),undefined)
	@$(MAKE) --no-print-directory draft
else
	$(PUBLISH) -check
	@$(MAKE) --no-print-directory image
	$(PUBLISH)
endif

draft: need-tag ## upload the files of make release to a draft release on GitHub; needs gh
	gh release create v$(VERSION) --draft --verify-tag --title $(VERSION) --notes 'Read docs/operations/upgrade-notes.md before you upgrade.' $$(find dist -maxdepth 1 -type f)

clean: ## remove bin/ and dist/
	rm -rf bin dist
