package server

import (
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/race"
)

// allocatedBy returns the bytes that f allocates. It is a measure of cost that does not depend on the machine's speed.
func allocatedBy(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

// A cost that is quadratic in a value's length is thousands of times the size of these requests.
func TestCostWithoutATokenIsLinear(t *testing.T) {
	race.SkipSlow(t)
	s := startFullServer(t)
	s.createFixtures()
	s.write("auth/approle/role/x", nil)
	s.write("ssh/config/ca", map[string]any{"key_type": "ed25519"})
	const size, maxRatio = 30_000, 150
	for _, o := range s.operations() {
		// The routes of PKI repeat below each issuer and role.
		if !o.public || strings.Contains(o.path, "/acme/") && !strings.HasPrefix(o.path, "pki/acme/") {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(o.params)) {
			for _, unit := range []string{"A", "9", "a,", "a.b=", "a/ "} {
				params := o.example(name)
				params[name] = strings.Repeat(unit, size/len(unit))
				var status int
				cost := allocatedBy(func() { status = s.sendParams(o.method, o.examplePath(), "", params).Code })
				if cost > maxRatio*size || status == http.StatusInternalServerError {
					t.Errorf("%s %s, %s of %q: status %d, %d bytes allocated for %d", o.method, o.path, name, unit, status, cost, size)
				}
			}
		}
	}
}
