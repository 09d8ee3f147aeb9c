//go:build integration

package powercut_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

const otherTPM = "this is not the TPM that sealed the key"

func TestThreeNodesWithTPMAndShares(t *testing.T) {
	t.Parallel()
	s := newSite(t, 3, tpmAndShares("7"))
	all := s.machines

	// The power fails as soon as init has returned, and as soon as each node has joined.
	s.initialize()
	s.powerOff(all...)
	s.powerOn(all...)
	s.enableKV()
	for i := 1; i < len(all); i++ {
		for _, share := range s.shares {
			s.vault(all[i], "operator", "unseal", share)
		}
		s.powerOff(all...)
		s.powerOn(all...)
		s.serves(all[:i+1]...)
	}
	s.awaitVoters()
	s.survivesPowerCut()

	// The servers start before their TPMs do.
	s.powerOff(all...)
	for _, m := range all {
		s.must(m.Restart(t.Context()))
	}
	s.staysSealed("no process listens on this socket", all...)
	for _, m := range all {
		m.tpm.PowerOn()
		m.tpm.Measure(7, m.boot)
	}
	s.serves(all...)

	// With the TPMs wiped, the shares open the cluster. The very next power cut needs nobody.
	s.powerOff(all...)
	for _, m := range all {
		m.tpm.Wipe()
	}
	s.powerOn(all...)
	s.staysSealed(otherTPM, all...)
	s.unseal(all...)
	s.survivesPowerCut()

	snapshot := filepath.Join(t.TempDir(), "backup.snap")
	s.vault(all[0], "operator", "raft", "snapshot", "save", snapshot)
	s.powerOff(all...)
	restore := func(t *testing.T, stanzas seals) *site {
		n := newSite(t, 1, stanzas)
		n.vault(n.machines[0], "operator", "raft", "snapshot", "restore", snapshot)
		n.shares, n.token, n.written = s.shares, s.token, s.written
		n.unseal(n.machines...)
		return n
	}
	t.Run("snapshot on a new machine with a TPM", func(t *testing.T) {
		t.Parallel()
		restore(t, tpmAndShares("7")).survivesPowerCut()
	})
	t.Run("snapshot on a new machine without a TPM", func(t *testing.T) {
		t.Parallel()
		n := restore(t, sharesOnly)
		n.serves(n.machines...)
	})
	t.Run("snapshot on a new machine whose TPM is missing", func(t *testing.T) {
		t.Parallel()
		n := restore(t, func(m *machine) string {
			m.tpm.PowerOff()
			return tpmAndShares("7")(m)
		})
		n.serves(n.machines...)
	})
}

func TestChangedPCRsNeedSharesOnce(t *testing.T) {
	t.Parallel()
	s := newReadySite(t, 1, tpmAndShares("7"))
	m := s.machines[0]
	bootWith := func(event string) {
		s.powerOff(m)
		m.boot = event
		s.powerOn(m)
	}
	bootWith("secure boot is off")
	s.staysSealed("PCR 7 changed", m)
	bootWith("secure boot") // the failed attempts have destroyed nothing
	s.serves(m)

	bootWith("new certificates")
	s.staysSealed("PCR 7 changed", m)
	s.unseal(m)
	s.survivesPowerCut()
	bootWith("secure boot")
	s.staysSealed("PCR 7 changed", m)
}

func TestDataMovesToAnotherTPM(t *testing.T) {
	t.Parallel()
	s := newReadySite(t, 3, tpmAndShares(""))
	a, b, c := s.machines[0], s.machines[1], s.machines[2]
	s.powerOff(a, b)
	a.tpm, b.tpm = b.tpm, a.tpm // as when two volumes change machines
	s.configure(tpmAndShares(""), a, b)
	s.powerOn(a, b)
	s.staysSealed(otherTPM, a, b)
	s.unseal(a, b)
	s.survivesPowerCut()

	// A node whose file is lost or damaged needs the shares once too.
	s.powerOff(b, c)
	s.must(errors.Join(os.Remove(filepath.Join(b.Data, "node-keys.json")), os.Truncate(filepath.Join(c.Data, "node-keys.json"), 100)))
	s.powerOn(b, c)
	s.staysSealed("has no usable key for this seal", b, c)
	s.unseal(b, c)
	s.survivesPowerCut()
}
