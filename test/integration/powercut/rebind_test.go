//go:build integration

package powercut_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

func (s *site) bootWith(event string, stanzas seals, m *machine) {
	s.powerOff(m)
	m.boot = event
	s.configure(stanzas, m)
	s.powerOn(m)
}

func TestReloadAcceptsNoNewPCRs(t *testing.T) {
	t.Parallel()
	s := newReadySite(t, 1, tpmAndShares("7"))
	m := s.machines[0]
	reloadIsRefused := func() {
		s.must(syscall.Kill(m.PID(), syscall.SIGHUP))
		poll.Until(t, "the seal to refuse the new value", func() bool {
			out, _ := s.try(m, "operator", "seals", "status", "-format=json")
			return strings.Contains(out, "PCR 7 changed while the server was running")
		})
	}

	m.tpm.Measure(7, "at run time")
	reloadIsRefused()
	s.rekey(m)
	s.survivesPowerCut()

	m.tpm.Measure(7, "at run time")
	s.must(os.Remove(filepath.Join(m.Data, "node-keys.json")))
	reloadIsRefused()
}

func TestSecondSealAcceptsNoNewPCRs(t *testing.T) {
	t.Parallel()
	tpmOnly := tpmAndShares("7")
	both := func(m *machine) string {
		return tpmOnly(m) + fmt.Sprintf("seal \"static\" {\n  current_key_id = \"1\"\n  current_key = %q\n}\n", strings.Repeat("ab", 32))
	}
	s := newReadySite(t, 1, both)
	m := s.machines[0]

	s.bootWith("new firmware", both, m)
	s.serves(m)
	s.vault(m, "operator", "rotate")
	s.rekey(m)
	_, _ = s.try(m, "operator", "doctor") // checks the seals, and exits with an error for its findings
	s.bootWith("new firmware", tpmOnly, m)
	s.staysSealed("PCR 7 changed", m)

	s.bootWith("new firmware", both, m)
	s.serves(m)
	s.vault(m, "operator", "seal")
	s.unseal(m)
	s.bootWith("new firmware", tpmOnly, m)
	s.serves(m)

	// The advice for a cluster without key holders.
	s.bootWith("newer firmware", tpmOnly, m)
	s.staysSealed("rename this node's node-keys.json", m)
	s.must(os.Rename(filepath.Join(m.Data, "node-keys.json"), filepath.Join(m.Data, "node-keys.old")))
	s.bootWith("newer firmware", both, m)
	poll.Until(t, "a new node key", func() bool {
		_, err := os.Stat(filepath.Join(m.Data, "node-keys.json"))
		return err == nil
	})
	s.bootWith("newer firmware", tpmOnly, m)
	s.serves(m)
}
