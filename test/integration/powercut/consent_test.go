//go:build integration

package powercut_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// reload gives the machines other seals with SIGHUP, and waits until each reports the change as pending.
func (s *site) reload(stanzas seals, key string) {
	s.t.Helper()
	s.configure(stanzas, s.machines...)
	for _, m := range s.machines {
		s.must(syscall.Kill(m.PID(), syscall.SIGHUP))
	}
	poll.Within(s.t, poll.Timeout, func() error {
		out, err := s.try(s.machines[0], "operator", "seals", "status", "-format=json")
		if err == nil && strings.Count(out, fmt.Sprintf(`"key": %q`, key)) != len(s.machines) {
			err = fmt.Errorf("not every node has the key %q:\n%s", key, out)
		}
		return err
	})
}

func (s *site) applySeals() {
	s.t.Helper()
	var plan struct {
		Nonce string `json:"nonce"`
	}
	out := s.vault(s.machines[0], "operator", "seals", "apply", "-init", "-format=json")
	s.must(json.Unmarshal([]byte(out), &plan))
	for _, share := range s.shares {
		out = s.vault(s.machines[0], "operator", "seals", "apply", "-nonce="+plan.Nonce, share)
	}
	if !strings.Contains(out, "Every node has stored its encrypted copy of the unseal key.") {
		s.t.Errorf("seals apply printed:\n%s", out)
	}
}

// rekey replaces the shares of a cluster that has an auto seal.
func (s *site) rekey(m *machine) {
	s.t.Helper()
	var rekey struct {
		Nonce string   `json:"nonce"`
		Keys  []string `json:"keys_base64"`
	}
	run := func(args ...string) {
		out := s.vault(m, append([]string{"operator", "rekey", "-target=recovery", "-format=json"}, args...)...)
		s.must(json.Unmarshal([]byte(out), &rekey))
	}
	run("-init", "-key-shares=3", "-key-threshold=2")
	for _, share := range s.shares {
		run("-nonce="+rekey.Nonce, share)
	}
	s.shares = rekey.Keys[:2]
}

func TestReleasedShamirClusterAddsTPM(t *testing.T) {
	t.Parallel()
	released := former.Release(t, former.Commit)
	s := newSite(t, 3, sharesOnly)
	all := s.machines
	run := func(binary string) {
		s.powerOff(all...)
		for _, m := range all {
			m.binary = binary
		}
		s.powerOn(all...)
	}
	run(released)
	s.initialize()
	s.unseal(all...)
	s.awaitVoters()
	s.enableKV()
	s.serves(all...)

	run("")
	s.unseal(all...)
	s.serves(all...)
	s.reload(tpmAndShares("7"), "socket pcrs=7")

	// The edited file alone enrolls nothing.
	s.powerOff(all[2])
	s.powerOn(all[2])
	if _, err := s.try(all[2], "status"); err == nil {
		t.Fatal("the TPM unseals without consent")
	}
	s.unseal(all[2])
	s.serves(all...)

	s.applySeals()
	s.survivesPowerCut()
}

func TestChangeOfPCRsTakesConsent(t *testing.T) {
	t.Parallel()
	s := newReadySite(t, 1, tpmAndShares("7"))
	m := s.machines[0]
	bootsUnlocked := func() {
		s.powerOff(m)
		m.boot = "secure boot is off"
		s.powerOn(m)
		m.boot = "secure boot"
	}
	s.reload(tpmAndShares(""), "socket")
	s.survivesPowerCut()
	bootsUnlocked()
	s.staysSealed("PCR 7 changed", m)

	s.survivesPowerCut()
	s.applySeals()
	bootsUnlocked()
	s.serves(m)

	s.survivesPowerCut()
	s.reload(tpmAndShares("7"), "socket pcrs=7")
	s.applySeals()
	bootsUnlocked()
	s.staysSealed("PCR 7 changed", m)
}

func TestNodeThatMissedARekey(t *testing.T) {
	t.Parallel()
	s := newReadySite(t, 3, tpmAndShares("7"))
	a, b, down := s.machines[0], s.machines[1], s.machines[2]
	s.powerOff(down)
	s.serves(a, b)
	s.rekey(a)

	// The node that was down is needed for the quorum.
	s.powerOff(a, b)
	s.powerOn(down, b)
	s.serves(down, b)
	s.powerOn(a)
	s.survivesPowerCut()

	s.powerOff(down)
	down.tpm.Wipe()
	s.powerOn(down)
	s.staysSealed(otherTPM, down)
	s.unseal(down)
	s.serves(down)
}
