# Strongroom's everyday commands. `make` alone lists them.

.DEFAULT_GOAL := help
# Suites that overlap take the CPU from each other's clusters.
.NOTPARALLEL:
.PHONY: help build pkcs11 ui licences ui-types demo check test test-all test-release test-rest test-extra need-root \
	test-race test-race-api test-race-sequential test-race-extra test-integration test-faults test-harnesses test-go-install fuzz e2e vet lint lint-go lint-ui generated fmt generate \
	bench simulation chaos lifecycle soak terraform takeover compare compare-scenarios compare-capabilities compare-developer compare-agent compare-clients plugins kubelogin cert-manager \
	image package vulncheck bump need-tag release publish draft clean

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
GOVULNCHECK := golang.org/x/vuln/cmd/govulncheck@v1.10.0

# Prints each package's result as it finishes. The vet target has run go vet. One more package than cores runs at a time,
# because many tests wait for timers. With RESULTS=DIR, each target saves its results there as JSON.
GOTEST = go tool -modfile=tools/go.mod gotestsum --format pkgname-and-test-fails --format-hide-empty-pkg --format-icons text \
	$(if $(RESULTS),--jsonfile '$(RESULTS)/$@.json') -- -vet=off -timeout 45m -p $(shell expr $$(nproc 2>/dev/null || echo 2) + 1)
# Installs npm and a C compiler if they are missing, and runs a command with a recent Node.js.
WITH_TOOLS := node=$$(.ci/tools) && PATH=$${node:+$$node:}$$PATH
ALL_TAGS   := -tags integration,release
# Joins a list of patterns for -run or -skip.
any-of = $(subst $() ,|,$(strip $1))

# The following lists select the tests of make test-all and make test-release. tiers_test.go fails if they miss one.
# Go starts packages in the order of its arguments, so slow ones come early.

# Packages with integration tests. e2e, ui and charts can each use two cores, so keep them apart.
INTEGRATION := \
	./test/integration/e2e \
	$(addprefix ./test/integration/,lifecycle guides compat plugins chaos downgrade doctor powercut inplace snapshots) \
	./build/package ./build/image ./build/publish ./operator ./test/bench ./test/helpers/kubetest ./cmd/strongroom-kms-pkcs11 \
	./test/integration/ui \
	$(addprefix ./test/integration/,install gitops soak sealhealth cloudseal interrupt kvstale memory takeover terraform) \
	./test/integration/charts \
	./engine/database/... ./engine/ldap ./engine/ssh ./auth/ldap ./operator/template \
	$(addprefix ./internal/,cli/dotenv request/accessapi request/migrate storage/seal/awskms storage/seal/tpm) \
	$(addprefix ./test/helpers/,mysqltest redistest s3test)

# Slow tests in those packages to which the tag adds nothing. make test has run them, so test-integration skips them.
UNTAGGED := \
	^TestOperator$$ ^TestReportsAgreeWithReal ^TestExhaustive ^TestGarbageIsNotCharged$$ ^TestMemoryIsBounded$$ \
	$(addprefix ^TestWatchedNamespaces$$/,killed emptied ^a_real_server$$ ^generate$$ ^namespace_deletion$$ ^lockout$$ ^export$$ ^replicas$$)

# Packages whose goroutines share memory. Keep Kubernetes' clients out: the race detector would compile 500 more packages.
RACE := \
	$(addprefix ./internal/,storage/raftstore storage/schedule request/gateway cluster/... agent/... server csi/...) \
	$(addprefix ./internal/request/,events loadedsnapshot stale) \
	$(addprefix ./internal/storage/,raftfix barrier bucket seal/kmsplugin storagetest vaultstorage) \
	$(addprefix ./internal/core/,pluginmount quota token) \
	$(addprefix ./internal/observe/,audit history inspect metrics) \
	$(addprefix ./internal/,cli/mirror heartbeat injector kube/registration kube/tlssecret pluginhost reconnect) \
	./auth/cert ./operator/eventstream

# Long tests in RACE that send one request at a time, or simulate days. make test runs them, and make test-release adds the race detector.
SEQUENTIAL_PACKAGES := $(addprefix ./internal/,storage/schedule storage/raftstore storage/vaultstorage request/gateway request/stale \
	cluster/verify observe/audit server)
SEQUENTIAL := \
	^TestExtraSnapshots ^TestSelectionNeverLosesBackedUpWrites$$ ^TestThinning$$ ^TestFilesOfEarlierReleases$$ ^TestBusyStoreBacksOff$$ \
	^TestRandomReverts$$ ^TestInterruptionsAndDowngradesAreNotForks$$ ^TestTheCacheHoldsWhatIsRead$$ ^TestTruncationsMatchAModel$$ \
	^TestReadsWhatBboltWrites$$ ^TestScanOf100000Secrets$$ ^TestMemoryDoesNotGrowWithRecords$$ ^TestLessonNoSecretIn(TheAuditLog|AnyRecord)$$ \
	^TestRecreatedItemsInheritNothing$$ ^TestSnapshotsOnEveryRoute$$ \
	^TestRequests(OfAnIdleDay|WhileFailing)$$ ^TestDelayIsReportedWithoutFlapping$$ ^TestDoctorsFixesClearTheDelay$$ ^TestSchedule$$ \
	^TestLeaseLife$$ ^TestWrappedMarkupFitsInABatch$$ \
	^TestCostWithoutATokenIsLinear$$ ^TestParameterRulesCoverEveryRoute$$ ^TestRecoverOfALargeHistoryIsOneCommit$$ \
	^TestSimilarNamesStayApartInEveryAuthMethod$$ ^TestOpenAPIDocumentIsValid$$ ^TestPatchNullClearsEveryField$$ ^Test(Vault|OpenBao)Parameters$$

# Packages that only make test-release runs with the race detector. They import Kubernetes' clients, take long, or share little memory.
RACE_EXTRA := \
	./operator ./cmd/... ./internal/cli ./engine/database/... ./auth/kubernetes ./auth/ldap ./auth/ldapconn \
	$(addprefix ./engine/,pki transit ssh kv ldap totp) \
	$(addprefix ./operator/,consumers fairqueue instant shard source syncer template vaultclient vaultpushsecret vaulttest) \
	$(addprefix ./internal/,request/identityapi request/mfaapi server/diagnose storage/offsite storage/seal/tpm templatelimit)

# The arithmetic of bcrypt, RSA, elliptic curves and ML-KEM shares no memory. Instrumented, a login takes a second instead of 50 ms.
UNRACED := golang.org/x/crypto/blowfish $(addprefix crypto/internal/fips140/,bigmod nistec nistec/fiat edwards25519 edwards25519/field mlkem)
# Kubernetes' clients compile faster without inlining. The tag pebblegozstd selects the zstd of releases, not the C library.
# The skipped tests repeat one step thousands of times, and make test has run them.
RACE_SKIP   = ^TestScaleOf ^TestExhaustive
GOTEST_RACE = CGO_ENABLED=1 GORACE=atexit_sleep_ms=50 $(GOTEST) -count=1 -race -tags integration,pebblegozstd \
	'-gcflags=k8s.io/...=-l -dwarf=false' $(UNRACED:%=-gcflags=%=-race=false) -skip '$(call any-of,$(RACE_SKIP))'

# The one package with cgo. Without cgo, the linters see only its stub.
PKCS11 := ./cmd/strongroom-kms-pkcs11
# Includes untracked files, and leaves out deleted ones.
GO_FILES = $(wildcard $(shell git ls-files --cached --others --exclude-standard '*.go'))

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
	@command -v npm >/dev/null || { echo 'The web UI needs Node.js (20.19, or 22.12 and later) with npm: install it; on Debian .ci/tools does, as root.' >&2; exit 1; }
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
	@go build -ldflags '-s -w' -o bin/demo ./test/quick/demo && exec bin/demo

check: vet ## run gofmt, vet, and the unit tests that need no Kubernetes
	@$(GOTEST) -short $$(go list ./... | grep -v /test/)

test: vet ## run gofmt, vet, and all tests that need neither root nor a system package
	$(GOTEST) ./...

test-all: need-root test test-rest ## run make test, all linters, the race detector and the integration tests; needs root on Debian

test-release: export STRONGROOM_UI_AXE = all
test-release: test-all test-extra ## run make test-all, then the tests with other projects, more race tests, fuzzing, simulation, lifecycle and chaos; needs root

need-root:
	@[ "$$(id -u)" = 0 ] || { echo 'The integration tests install Debian packages and start pods: run them as root, or run make test.' >&2; exit 1; }

# What make test-all adds to make test.
test-rest: need-root
	@$(WITH_TOOLS) $(MAKE) --no-print-directory --keep-going lint generated test-race test-race-api test-integration test-faults

# What make test-release adds to make test-all.
test-extra: need-root
	@$(WITH_TOOLS) CHAOS_CLOCKS=1 $(MAKE) --no-print-directory --keep-going \
		test-race-extra test-harnesses test-go-install takeover compare terraform plugins kubelogin cert-manager fuzz simulation lifecycle chaos

# Go's test cache does not see services, system packages or what a browser reads, so these targets never use it.
test-race: RACE_SKIP += $(SEQUENTIAL)
test-race:
	@$(GOTEST_RACE) $(RACE)

# This package starts hundreds of clusters, so only its most concurrent tests run with the race detector.
test-race-api:
	@$(GOTEST_RACE) -run '^Test(ThreeNodes|Event|Subscri|Forward|Wrap|Rekey|OnChangeWithSeaweedFS)' ./internal/server/httpapi

test-race-sequential:
	@$(GOTEST_RACE) -run '$(call any-of,$(SEQUENTIAL))' $(SEQUENTIAL_PACKAGES)

test-race-extra: test-race-sequential
	@$(GOTEST_RACE) $(RACE_EXTRA)

# e2e shares the CPU with other packages from start to end, so it needs a longer timeout.
# test/integration/ui/ui_test.go explains the variable.
test-integration: export STRONGROOM_UI_AXE ?= sample
test-integration: ui/node_modules/.package-lock.json
	@$(GOTEST) -count=1 -timeout 60m -tags integration -skip '$(call any-of,$(UNTAGGED))' $(INTEGRATION)

# This package runs alone. It keeps dozens of servers busy, which leaves other tests' Kubernetes nodes too little CPU time.
test-faults:
	@$(GOTEST) -count=1 -tags integration ./test/integration/faults

# Tests of our own tools: every mode of the benchmark, and the Kubernetes nodes that e2e runs on.
test-harnesses:
	@$(GOTEST) -count=1 $(ALL_TAGS) ./test/bench ./test/helpers/kubetest

test-go-install:
	@$(GOTEST) -count=1 $(ALL_TAGS) -run TestGoInstall ./test/integration/install

fuzz: ## run each fuzz target for FUZZTIME (10s); RUN=PATTERN selects targets by file or name
	@.ci/fuzz '$(or $(FUZZTIME),10s)' '$(RUN)'

# KUBECONFIG=FILE uses that cluster, which needs three nodes with the images of make image. The test creates and removes
# its own namespaces there, and lists the steps that it skips because they cut a node's power.
e2e: ## install on real pods as the guides say, then break nodes and volumes; needs root
	STRONGROOM_E2E_KUBECONFIG=$(abspath $(KUBECONFIG)) go test -tags integration -count=1 -timeout 40m -v -run 'TestInstall|TestSingleNode|TestPods|TestGitOps' ./test/integration/e2e

vet:
	@unformatted=$$(gofmt -l $(GO_FILES)) || exit; [ -z "$$unformatted" ] || { echo "not formatted (make fmt):"; echo "$$unformatted"; exit 1; }
	go vet ./...

lint: lint-go lint-ui ## run gofmt, vet and staticcheck on all Go code, and the web UI's type check, linter and unit tests

lint-go: vet
	go vet $(ALL_TAGS) ./...
	GOGC=400 go run $(STATICCHECK) $(ALL_TAGS) ./...
	CGO_ENABLED=1 go vet $(PKCS11)
	go run -exec 'env CGO_ENABLED=1' $(STATICCHECK) $(PKCS11)

lint-ui: ui/node_modules/.package-lock.json
	cd ui && npm run --silent check && npm run --silent lint && npm test --silent -- --reporter=dot
	cd test/integration/ui/browser && ../../../../ui/node_modules/.bin/biome lint --error-on-warnings

# With $(MAKE), the dry run of tiers_test.go would execute this.
generated: ## regenerate ui/dist and the output of make generate, and fail if they were out of date
	@.ci/unchanged make --no-print-directory generate licences ui/dist/app

fmt: ## format the Go code
	@gofmt -l -w $(GO_FILES)

generate: ## generate deep copies, CRDs and RBAC
	go generate ./...

bench: build ## measure speed against a bare net/http server, or against Vault with VAULT=FILE
	go run ./test/bench $(if $(VAULT),-length 10s -vault "$(abspath $(VAULT))")

# SIMULATION_SEED=N sets the first seed. A run uses one core.
simulation: ## simulate Raft clusters under overlapping faults for SIMULATION_MINUTES (10), and check their logs, data and reads
	SIMULATION_MINUTES=$${SIMULATION_MINUTES:-10} go test -count=1 -timeout 0 -v -run '^TestSimulation$$' ./internal/storage/raftstore
	SIMULATION_MINUTES=2 go test -count=1 -v -run '^TestRevertedDisks$$' ./internal/storage/raftstore

# CHAOS_SEED=N repeats a run. test/integration/chaos/chaos_test.go lists the other variables.
chaos: ## inject faults into a busy cluster for CHAOS_MINUTES (10), and check what its clients saw; needs root
	CHAOS_MINUTES=$${CHAOS_MINUTES:-10} go test -tags integration -count=1 -timeout 0 -v -run TestChaos ./test/integration/chaos

# LIFECYCLE_SEED=N alone repeats one run. test/integration/lifecycle/main_test.go lists the other variables.
lifecycle: ## run random administrative actions for LIFECYCLE_MINUTES (10), and check that none loses keys or a backup
	LIFECYCLE_MINUTES=$${LIFECYCLE_MINUTES:-$(if $(LIFECYCLE_SEED),0,10)} go test -tags integration -count=1 -timeout 0 -v ./test/integration/lifecycle

soak: ## run the operator under faults for SOAK_MINUTES (10), and check every revision of every Secret
	SOAK_MINUTES=$${SOAK_MINUTES:-10} go test -tags integration -count=1 -timeout 0 -v ./test/integration/soak

# Without PROVIDER=FILE, micromamba installs the provider, and Terraform too if it is not on the PATH.
terraform: ## apply, change, import and destroy resources with Terraform, and record its requests for make test-all
	TERRAFORM_PROVIDER="$(abspath $(PROVIDER))" go test $(ALL_TAGS) -count=1 -timeout 30m -v -run TestTerraform ./test/integration/terraform

# Without VAULT=FILE, micromamba installs Vault. RUN=TestInPlace runs one test; TestPods needs root.
takeover: ## migrate a real Vault cluster to Strongroom while clients use it; needs root; VAULT=FILE selects the binary
	TAKEOVER_VAULT="$(abspath $(VAULT))" go test $(ALL_TAGS) -count=1 -timeout 45m -v -run '$(RUN)' ./test/integration/takeover

# Without VAULT=FILE, micromamba installs Vault. test/quick/compare/README.md explains RUN, RECORD and ACCEPTED.
compare: ## send the same requests and commands to Strongroom and Vault, and print the differences; VAULT=FILE selects the binary
	@$(MAKE) --no-print-directory --keep-going $(addprefix compare-,$(COMPARISONS))

COMPARISONS = $(if $(RUN),$(or $(filter capabilities developer agent clients,$(RUN)),scenarios),scenarios capabilities developer agent clients)
WITH_VAULT  = vault="$(or $(abspath $(VAULT)),$$(go run ./test/quick/compare/install))" && \
	COMPARE_VAULT="$$vault" COMPARE_RECORD="$(RECORD)" COMPARE_ACCEPTED="$(ACCEPTED)"

compare-scenarios:
	@$(WITH_VAULT) go test -C test/quick/compare $(ALL_TAGS) -timeout 60m -run '^Test(Compare$(if $(RECORD),|RecordReleases))$$/$(if $(RUN),^($(RUN))$$)'

compare-capabilities:
	@$(WITH_VAULT) go test -C test/quick/compare $(ALL_TAGS) -timeout 30m -run '^TestCapabilities$$'

compare-developer:
	@$(WITH_VAULT) VAULT="$$vault" go test -count=1 -run '^Test(DeveloperCommands|KVTree)$$' ./test/quick/compare ./internal/cli

compare-agent:
	@$(WITH_VAULT) go test -C test/quick/compare/agent -timeout 30m

compare-clients:
	@$(WITH_VAULT) go test $(ALL_TAGS) -count=1 -timeout 30m -run '^TestExternalSecrets$$' ./test/integration/compat

# The first run builds the plugins from the module proxy. VAULT=FILE runs the same steps on that Vault.
plugins: ## build third-party plugins, and run their documented first steps
	VAULT="$(abspath $(VAULT))" go test $(ALL_TAGS) -count=1 -timeout 60m -v -run Proof ./test/integration/plugins

kubelogin: ## build kubelogin, and log in with it
	go test $(ALL_TAGS) -count=1 -timeout 30m -run TestKubelogin ./test/integration/compat

cert-manager: ## build cert-manager, and issue certificates with it; needs root
	go test $(ALL_TAGS) -count=1 -timeout 30m -run TestCertManager ./test/integration/compat

.PHONY: need-apt package-without-images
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

# PLAIN_HTTP=1 allows a registry without TLS. The first run checks the login, because the images take minutes to build.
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
