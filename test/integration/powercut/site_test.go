//go:build integration

// Package powercut_test cuts the power of real servers that unseal with a TPM, and operates them through the CLI.
// Each machine has its own swtpm. A power cut is SIGKILL for the server and its TPM.
package powercut_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/tpmtest"
)

// machine is a server and its TPM.
type machine struct {
	*cluster.Node
	tpm    *tpmtest.TPM
	config string // without seals
	boot   string // what its firmware measures into PCR 7
	binary string // the server to run instead of today's
}

// site is the machines of one cluster, and what their owner has.
type site struct {
	t        *testing.T
	cluster  *cluster.Cluster
	machines []*machine
	shares   []string // a threshold of them
	token    string
	written  int // secrets that were acknowledged
}

// seals returns the seal stanzas for a machine.
type seals func(*machine) string

func sharesOnly(*machine) string { return "" }

func tpmAndShares(pcrs string) seals {
	return func(m *machine) string {
		return fmt.Sprintf("enable_multiseal = true\nseal \"tpm\" {\n  device = %q\n  pcrs = %q\n}\nseal \"shamir\" {}\n", m.tpm.Socket, pcrs)
	}
}

// newSite starts machines with empty disks and new TPMs.
func newSite(t *testing.T, count int, stanzas seals) *site {
	t.Helper()
	s := &site{t: t}
	for range count {
		m := &machine{tpm: tpmtest.New(t), boot: "secure boot"}
		m.tpm.Measure(7, m.boot)
		s.machines = append(s.machines, m)
	}
	s.cluster = cluster.NewWith(t, cluster.Options{
		Nodes: count, Patience: 1,
		Node: func(i int) string { return stanzas(s.machines[i]) },
		Wrap: func(i int, command []string) []string {
			if binary := s.machines[i].binary; binary != "" {
				command[0] = binary
			}
			return command
		},
	})
	for i, m := range s.machines {
		m.Node = s.cluster.Nodes[i]
		config, err := os.ReadFile(m.Config)
		s.must(err)
		m.config = strings.Replace(string(config), stanzas(m), "", 1)
	}
	return s
}

// newReadySite is newSite with a cluster that serves one secret.
func newReadySite(t *testing.T, count int, stanzas seals) *site {
	t.Helper()
	s := newSite(t, count, stanzas)
	s.initialize()
	s.unseal(s.machines...)
	s.awaitVoters()
	s.enableKV()
	s.serves(s.machines...)
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// try runs the CLI against a machine. It returns what it printed on standard output.
func (s *site) try(m *machine, args ...string) (string, error) {
	cmd := s.cluster.Vault(s.t.Context(), m.Node, args...)
	var stderr strings.Builder
	cmd.Env, cmd.Stderr = append(cmd.Env, "VAULT_TOKEN="+s.token), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: vault %s: %w\n%s%s", m.Name, strings.Join(args, " "), err, out, &stderr)
	}
	return string(out), err
}

func (s *site) vault(m *machine, args ...string) string {
	s.t.Helper()
	out, err := s.try(m, args...)
	s.must(err)
	s.t.Logf("%s$ vault %s\n%s", m.Name, strings.Join(args, " "), out)
	return out
}

func (s *site) initialize() {
	s.t.Helper()
	var keys struct {
		Unseal   []string `json:"unseal_keys_b64"`
		Recovery []string `json:"recovery_keys_b64"`
		Token    string   `json:"root_token"`
	}
	s.must(json.Unmarshal([]byte(s.vault(s.machines[0], "operator", "init", "-format=json")), &keys))
	s.shares, s.token = slices.Concat(keys.Unseal, keys.Recovery)[:3], keys.Token
}

func (s *site) enableKV() {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		_, err := s.try(s.machines[0], "secrets", "enable", "kv")
		return err
	})
}

func (s *site) awaitVoters() {
	s.t.Helper()
	s.cluster.Keys = &cluster.Keys{Root: s.token}
	s.must(s.cluster.AwaitVoters(s.t.Context(), len(s.machines)))
}

// unseal enters the shares on each machine.
func (s *site) unseal(machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		for _, share := range s.shares {
			s.vault(m, "operator", "unseal", share)
		}
		s.vault(m, "status") // exits with 2 if it is sealed
	}
}

func (s *site) configure(stanzas seals, machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		s.must(os.WriteFile(m.Config, []byte(m.config+stanzas(m)), 0o600))
	}
}

func (s *site) powerOff(machines ...*machine) {
	for _, m := range machines {
		m.Kill()
		m.tpm.PowerOff()
	}
}

func (s *site) powerOn(machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		m.tpm.PowerOn()
		m.tpm.Measure(7, m.boot)
		s.must(os.Truncate(m.Log(), 0)) // so that logs sees only this boot
		s.must(m.Restart(s.t.Context()))
	}
}

// survivesPowerCut cuts the power of all machines, and checks that they serve again with nobody there.
func (s *site) survivesPowerCut() {
	s.t.Helper()
	s.powerOff(s.machines...)
	s.powerOn(s.machines...)
	s.serves(s.machines...)
}

func (s *site) awaitUnsealed(machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		poll.Within(s.t, poll.Timeout, func() error {
			_, err := s.try(m, "status")
			return err
		})
	}
}

// serves checks that the machines unseal, have every acknowledged secret, and take a new one.
func (s *site) serves(machines ...*machine) {
	s.t.Helper()
	s.awaitUnsealed(machines...)
	poll.Within(s.t, poll.Timeout, func() error {
		_, err := s.try(machines[0], "write", fmt.Sprint("kv/", s.written), fmt.Sprint("value=secret-", s.written))
		return err
	})
	s.written++
	for i := range max(s.written, len(machines)) {
		var got string
		poll.Within(s.t, poll.Timeout, func() (err error) {
			got, err = s.try(machines[i%len(machines)], "read", "-field=value", fmt.Sprint("kv/", i%s.written))
			return err
		})
		if want := fmt.Sprint("secret-", i%s.written); got != want {
			s.t.Fatalf("read %q, want %q", got, want)
		}
	}
}

// logs waits until the machine has logged text since its last boot.
func (s *site) logs(m *machine, text string) {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		if log, err := os.ReadFile(m.Log()); err != nil || !strings.Contains(string(log), text) {
			return fmt.Errorf("%s does not log %q", m.Name, text)
		}
		return nil
	})
}

// staysSealed checks that the machines have tried to unseal, and have failed for this reason.
func (s *site) staysSealed(reason string, machines ...*machine) {
	s.t.Helper()
	for _, m := range machines {
		s.logs(m, reason)
		out, err := s.try(m, "status")
		if err == nil || !strings.Contains(err.Error(), "exit status 2") {
			s.t.Fatalf("%s is not sealed: %v\n%s", m.Name, err, out)
		}
		s.t.Logf("%s$ vault status\n%s\n%s", m.Name, out, m.Tail())
	}
}
