//go:build integration

package lifecycle

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/test/helpers/wallclock"
)

const binaryVariable = "LIFECYCLE_BINARY"

// serverBinary builds a server whose wall clock can be moved.
func serverBinary(t *testing.T) string {
	if binary := os.Getenv(binaryVariable); binary != "" {
		return binary
	}

	binary, err := wallclock.Build(t.Context(), t.TempDir(), "-tags=serveronly")
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

func (m *machine) clock() wallclock.File { return wallclock.File(m.dir + ".clock") }

// setClock applies at once, and to later starts.
func (m *machine) setClock(skew time.Duration) {
	m.skew = skew
	m.site.must(m.clock().Set(skew))
}

const dateAction = "set a wrong date"

// setWrongDate gives one node or all a clock that is far off. The owner obeys, first without a time server, and then with one.
func setWrongDate(o *owner, c *choice) {
	const day = 24 * time.Hour
	skew := []time.Duration{wallclock.To1970(), -day, 366 * day}[c.of(3)]
	atBoot := c.flip()
	wrong := o.nodes
	if onlyOne := c.flip(); onlyOne {
		wrong = []*machine{o.pickNode(c)}
	}
	o.logf("    %s on %v, while %s is active (at boot: %t)", time.Now().Add(skew).Format(time.DateOnly), wrong, o.active, atBoot)

	expired := createExpiredToken(o)
	o.site.lacksTimeServer = true
	for _, m := range wrong {
		if atBoot {
			m.powerOff()
		}
		m.setClock(skew)
	}
	for _, m := range wrong {
		if atBoot {
			m.launch()
		}
	}

	obey(o)
	o.settle()
	awaitClockWarnings(o, wrong)
	if len(wrong) == len(o.nodes) {
		o.reached(allClocksWrong)
		checkPrunesNothing(o, func() { useWithWrongDate(o, expired) })
	} else {
		useWithWrongDate(o, expired)
	}

	o.site.lacksTimeServer = false
	obeyUntilOK(o)
	if i := slices.IndexFunc(wrong, func(m *machine) bool { return m.skew == skew }); i >= 0 {
		o.t.Fatalf("invariant 14: the advice has not corrected the clock of %s", wrong[i])
	}
	awaitValidCertificates(o)
	writeSecret(o, o.current())
	backUpAll(o)
}

// createExpiredToken returns a batch token, because nothing records the expiry of those.
func createExpiredToken(o *owner) string {
	var resp authResponse
	o.retry("PUT", "auth/token/create-orphan", object{"type": "batch", "policies": []string{"default"}, "ttl": "1s"}, &resp)
	o.site.await("the token must expire", func() error {
		if isExpired, err := isRevoked(o.active, resp.Auth.Token); !isExpired {
			return errors.Join(err, errors.New("it works"))
		}
		return nil
	})
	return resp.Auth.Token
}

func awaitClockWarnings(o *owner, wrong []*machine) {
	for _, m := range wrong {
		o.site.await("invariant 14: "+m.name+" must say that its clock is wrong", func() error {
			st, err := m.status()
			if !strings.Contains(strings.Join(st.Warnings, " "), health.ClockCommand) {
				return errors.Join(err, fmt.Errorf("its warnings are %q", st.Warnings))
			}
			return nil
		})
	}
}

func useWithWrongDate(o *owner, expired string) {
	o.settle()
	writeSecret(o, o.current())
	obey(o)
	o.settle()

	for _, m := range o.nodes {
		o.site.await("look up an expired token on "+m.name, func() error {
			isExpired, err := isRevoked(m, expired)
			if err == nil && !isExpired {
				o.t.Fatalf("invariant 14: %s accepts a token that has expired", m)
			}
			return err
		})
	}
}

func checkPrunesNothing(o *owner, do func()) {
	before := map[*schedule][]string{}
	for _, s := range o.schedules {
		before[s] = slices.Collect(maps.Keys(s.snapshots()))
	}

	do()

	for s, names := range before {
		left := s.snapshots()
		for _, name := range names {
			if _, exists := left[name]; !exists {
				o.t.Fatalf("invariant 14: %s was deleted from the %s while all clocks were wrong", name, s.name)
			}
		}
	}
}

// awaitValidCertificates waits until no certificate in node-identity.pem is from the future.
func awaitValidCertificates(o *owner) {
	o.site.await("invariant 14: the cluster port's certificates must get the right date", func() error {
		for _, m := range o.nodes {
			rest, err := os.ReadFile(filepath.Join(m.data(), "node-identity.pem"))
			if err != nil {
				return err
			}

			for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
				if cert, err := x509.ParseCertificate(block.Bytes); err == nil && cert.NotBefore.After(time.Now()) {
					return fmt.Errorf("%s has one from %v", m, cert.NotBefore)
				}
			}
		}
		return nil
	})
}

// syncClocks is what "timedatectl set-ntp true" does on every machine.
func syncClocks(o *owner) {
	if o.site.lacksTimeServer {
		return
	}
	for _, m := range o.nodes {
		m.setClock(0)
	}
}
