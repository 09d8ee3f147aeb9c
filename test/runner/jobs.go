package main

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// job is one run of go test, or of the linters.
type job struct {
	id       string // names its directory of linked tests, so it is the same in every run
	nice     int
	race     bool
	flags    string // of go test, separated by spaces
	packages []string
	lint     []string // arguments of make, for the job that runs the linters instead of tests
}

// lane is a queue of jobs, the longest first.
type lane struct {
	workers int
	jobs    []job
}

// plan distributes the selected packages over jobs.
//
// The race detector slows tests five times and more. These run without it: packages that start no goroutines, packages
// below test/ and build/, which drive binaries, and the tests of every crash, of costs at scale and of many clusters.
// Samples of the crashes and the most concurrent tests of httpapi run with it.
func plan(all packages, selected, lint []string) []lane {
	const httpapi, raftstore, gateway = "./internal/server/httpapi", "./internal/storage/raftstore", "./internal/request/gateway"
	tested := slices.DeleteFunc(slices.Clone(selected), func(name string) bool { return all[name].testSource == "" })
	where := func(keep func(name string) bool) []string {
		return slices.DeleteFunc(slices.Clone(tested), func(name string) bool { return !keep(name) })
	}
	only := func(names ...string) []string {
		return slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(tested, name) })
	}
	below := func(parent string, except ...string) []string {
		return where(func(name string) bool { return within(name, parent) && !slices.Contains(except, name) })
	}
	units := func(concurrent bool) []string {
		return where(func(name string) bool {
			return all[name].concurrent == concurrent && !within(name, "./test", "./build") &&
				!slices.Contains([]string{"./operator", httpapi, raftstore, gateway}, name)
		})
	}
	// A job with the detector has one thread. Three of them finish together with the others, and leave no core idle.
	raced := func(keep bool, parents ...string) job {
		packages := slices.DeleteFunc(units(true), func(name string) bool { return within(name, parents...) != keep })
		return job{nice: 5, race: true, flags: "-skip ^TestScaleOf", packages: packages}
	}
	// Browsers and clusters use CPU time for as long as their test lasts, so they get priority.
	driving := []job{
		{flags: "-parallel 4", packages: only("./test/integration/e2e")},
		{packages: only("./test/integration/ui")},
		{packages: only("./test/integration/compat")},
		{flags: "-parallel 6", packages: only(httpapi)},
		{packages: only("./test/integration/chaos")},
		{race: true, flags: "-parallel 2 -run ^Test(ThreeNodes|Event|Subscri|Forward|Wrap|Rekey)", packages: only(httpapi)},
	}
	// Jobs with niceness 19 have no deadlines. The operator's replicas exit if their API server is starved.
	others := []job{
		raced(true, "./internal"),
		{nice: 5, packages: below("./test", "./test/integration/e2e", "./test/integration/ui", "./test/integration/chaos", "./test/integration/compat", kubernetesHelper, "./test/integration/install", "./test/integration/charts")},
		{nice: 10, flags: "-skip ^TestInstallCharts", packages: only("./build/package")}, // without caches, niceness 19 starves its builds past the timeout
		{nice: 19, packages: below("./build", "./build/package")},
		{nice: 5, race: true, flags: "-cpu 2 -skip ^TestScaleOf", packages: only(raftstore)}, // on one thread, Raft waits for its own disk
		{race: true, flags: "-skip ^TestScaleOf", packages: only("./operator", gateway)},
		{nice: 5, packages: only(kubernetesHelper, "./test/integration/install")},
		{nice: 19, lint: lint},
		raced(false, "./internal", "./operator"),
		raced(true, "./operator"),
		{nice: 5, packages: only("./test/integration/charts")},
		{nice: 5, flags: "-run ^TestInstallCharts", packages: only("./build/package")}, // it starts an API server
		{nice: 5, flags: "-run ^Test(Exhaustive|ScaleOf)", packages: only(raftstore, "./internal/cluster/active", gateway)},
		{nice: 19, packages: units(false)},
	}
	// Five jobs keep two cores busy. With more, servers under test miss their heartbeats.
	return []lane{newLane("driving", 2, driving), newLane("others", 3, others)}
}

// newLane numbers the jobs, and drops those that have nothing to do.
func newLane(name string, workers int, jobs []job) lane {
	for i := range jobs {
		jobs[i].id = fmt.Sprint(name, i+1)
	}
	l := lane{workers: workers}
	for _, j := range jobs {
		if len(j.packages)+len(j.lint) > 0 {
			l.jobs = append(l.jobs, j.splitByName()...)
		}
	}
	return l
}

// splitByName moves packages that share their last name with an earlier one, such as auth/ldap and engine/ldap, to a
// job of their own. go test names each linked test by that name, and refuses to write two to one directory.
func (j job) splitByName() []job {
	rest := j
	rest.id, rest.packages = j.id+"b", nil
	seen := map[string]bool{}
	j.packages = slices.DeleteFunc(slices.Clone(j.packages), func(name string) bool {
		taken := seen[path.Base(name)]
		seen[path.Base(name)] = true
		if taken {
			rest.packages = append(rest.packages, name)
		}
		return taken
	})
	if len(rest.packages) == 0 {
		return []job{j}
	}
	return append([]job{j}, rest.splitByName()...)
}

// commandLine returns the job's command and its additional environment. Linked tests are cached below binaries.
func (j job) commandLine(binaries string) (args, env []string) {
	if j.lint != nil {
		return append([]string{"make", "-s"}, j.lint...), nil
	}
	args = []string{"go", "test", "-json", "-vet=off", "-count=1", "-timeout=45m", "-p=1", "-ldflags=-s -w", "-o", filepath.Join(binaries, j.id) + "/"}
	env = []string{"CGO_ENABLED=0"}
	if j.race {
		// The detector finds races by the order of events, so one thread is enough, and takes a sixth less CPU time.
		env = []string{"CGO_ENABLED=1", "GOMAXPROCS=1", "GORACE=atexit_sleep_ms=50"}
		// Kubernetes' clients compile faster without inlining. The tag selects the zstd of releases, not the C library.
		args = append(args, "-gcflags=k8s.io/...=-l -dwarf=false", "-tags=pebblegozstd")
		// The arithmetic of bcrypt, RSA, elliptic curves and ML-KEM shares no memory. Instrumented, a login takes a second instead of 50 ms.
		args = append(args, "-race", "-gcflags=golang.org/x/crypto/blowfish=-race=false")
		for name := range strings.FieldsSeq("bigmod nistec nistec/fiat edwards25519 edwards25519/field mlkem") {
			args = append(args, "-gcflags=crypto/internal/fips140/"+name+"=-race=false")
		}
	}
	return slices.Concat(args, strings.Fields(j.flags), j.packages), env
}

func (j job) String() string {
	if j.lint != nil {
		return "linters"
	}
	words := slices.Concat(strings.Fields(j.flags), j.packages)
	if j.race {
		words = slices.Insert(words, 0, "-race")
	}
	return strings.Join(words, " ")
}
