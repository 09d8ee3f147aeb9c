//go:build integration

package clocks

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/wallclock"
)

func TestWrongClocks(t *testing.T) {
	server, err := wallclock.Build(t.Context(), t.TempDir(), "-tags=serveronly")
	if err != nil {
		t.Fatal(err)
	}
	released := former.Release(t, former.Commit)
	one, three := []string{server}, []string{server, server, server}

	run := func(name string, programs []string, test func(*site)) {
		t.Run(name, func(t *testing.T) { test(newSite(t, slices.Clone(programs))) })
	}
	run("a cluster boots on any date", three, bootOnAnyDate)
	run("a leader that is ahead expires nothing", three, leaderIsAhead)
	run("two nodes suffice to find the clock that has jumped", three, oneNodeIsDown)
	run("sealed nodes do not stop a steady clock", three, sealedNodesAreBehind)
	run("a small setback ends no valid token", one, smallSetback)
	run("an earlier release outvotes a leader", []string{server, released, released}, earlierReleaseOutvotes)
	run("expired tokens stay expired", three, expiredTokensStayExpired)
	run("a token may expire during an outage", one, tokenExpiresDuringOutage)
	run("deleted versions stay deleted", one, deletedVersionsStayDeleted)
	run("periodic work resumes after a correction", one, periodicWorkResumes)
	run("backups outlast wrong clocks", one, backupsOutlastWrongClocks)
	run("expiry warnings follow the corrected clock", one, expiryFollowsTheClock)
}

func expiryFollowsTheClock(s *site) {
	const cachedReport = "sys/doctor?cached=true"
	n := s.Nodes[0]
	s.put("secret/metadata/app", fmt.Sprintf(`{"expires_at":%q}`, time.Now().Add(2*day).Format(time.RFC3339)))

	for offset, jump := range map[time.Duration]string{year: "went forward", -year: "clock_wrong"} {
		s.setClocks(offset)
		s.await(n, "sys/doctor", jump)
		if report := s.get(n, "sys/doctor"); strings.Contains(report, "secret_expir") {
			s.t.Errorf("with the clock off by %s: %s", offset, report)
		}

		s.setClocks(0)
		s.await(n, cachedReport, "secret_expiring")
	}
}

func bootOnAnyDate(s *site) {
	for offset, text := range map[time.Duration]string{
		wallclock.To1970(): "before this release was built",
		-day:               "went back by 24 hours",
		year:               "went forward by 365 days",
	} {
		s.reboot(offset)
		for _, n := range s.Nodes {
			s.await(n, "sys/seal-status", text)
			s.await(n, "sys/seal-status", "timedatectl")
			s.await(n, "sys/doctor", text)
			s.await(n, "secret/data/app", "kept")
		}

		s.setClocks(0)
		s.awaitNoWarning()
	}
}

func leaderIsAhead(s *site) {
	token, revoked := s.createToken("service", "1h"), s.createToken("service", "1h")
	wrong := s.leader()

	s.setClocks(year, wrong)
	s.put("auth/token/revoke", fmt.Sprintf(`{"token":%q}`, revoked)) // to that node, it looks expired
	s.await(wrong, "sys/seal-status", "365 days ahead of the other nodes")
	s.await(wrong, "sys/health", `"standby":true`)
	s.await(wrong, "sys/doctor", "On node "+wrong.Name+", the clock shows")
	s.wantToken("a valid token", token, http.StatusOK)
	s.wantToken("a revoked token", revoked, http.StatusForbidden)

	s.setClocks(0)
	s.awaitNoWarning()
}

func oneNodeIsDown(s *site) {
	s.Nodes[2].Kill()
	tokens := []string{s.createToken("service", "1h"), s.createToken("batch", "1h")}

	for _, wrong := range s.running() {
		s.setClocks(year, wrong)
		s.await(wrong, "sys/seal-status", "365 days ahead of the other nodes")
		for _, token := range tokens {
			s.wantToken("a valid token", token, http.StatusOK)
		}

		s.setClocks(0)
		s.awaitNoWarning()
	}
}

// sealedNodesAreBehind is two machines without a hardware clock after a power cut.
func sealedNodesAreBehind(s *site) {
	s.await(s.Nodes[1], "secret/data/app", "kept")
	for _, n := range s.Nodes[1:] {
		n.Kill()
		s.setClocks(-10*time.Minute, n)
		s.must(n.Restart(s.t.Context()))
	}

	s.setClocks(10*time.Second, s.Nodes[0]) // so that it compares the clocks now
	s.await(s.Nodes[0], "sys/seal-status", "ahead of the other nodes")
	s.put("secret/data/app", `{"data":{"a":"changed"}}`)
}

func smallSetback(s *site) {
	s.setClocks(year)
	s.awaitLog(s.Nodes[0], "the clock was set forward")
	s.setClocks(0)
	s.awaitLog(s.Nodes[0], "set back: by=8760h")

	valid, expired := s.createToken("batch", "1h"), s.createToken("batch", "1s")
	poll.Until(s.t, "the token's expiry", func() bool {
		status, _ := s.call(s.Nodes[0], expired, "GET", "auth/token/lookup-self", "")
		return status == http.StatusForbidden
	})

	s.setClocks(-30 * time.Second)
	s.awaitLog(s.Nodes[0], "set back: by=30s")
	s.wantToken("a valid token", valid, http.StatusOK)
	s.wantToken("an expired token", expired, http.StatusForbidden)
}

func earlierReleaseOutvotes(s *site) {
	token := s.createToken("service", "1h")
	ca := s.get(s.leader(), "sys/storage/raft/cluster-ca")

	s.setClocks(2*year, s.Nodes[0])
	s.await(s.Nodes[0], "sys/health", `"standby":true`)
	s.wantToken("a valid token", token, http.StatusOK)

	var before, after struct{ Data struct{ Trusted []string } }
	s.decode(ca, &before)
	s.decode(s.get(s.leader(), "sys/storage/raft/cluster-ca"), &after)
	if len(before.Data.Trusted) != 1 || !slices.Equal(before.Data.Trusted, after.Data.Trusted) {
		s.t.Errorf("the trusted CAs were %v, and are %v", before.Data.Trusted, after.Data.Trusted)
	}
}

func expiredTokensStayExpired(s *site) {
	s.setClocks(-day)
	s.awaitLog(s.leader(), "the clock was set back")
	s.put("sys/mounts/transit", `{"type":"transit"}`)
	s.put("transit/keys/app", `{"auto_rotate_period":"1h"}`)
	batch, service := s.createToken("batch", "1h"), s.createToken("service", "1h")
	s.wantToken("a batch token from a wrong clock", batch, http.StatusOK)
	s.wantToken("a service token from a wrong clock", service, http.StatusOK)

	s.setClocks(0)
	lasting := s.createToken("service", "72h")
	s.awaitLog(s.leader(), "the clock was set forward")
	s.await(s.leader(), "transit/keys/app", `"latest_version":2`) // the same job deletes expired tokens
	s.awaitNoWarning()

	check := func() {
		s.wantToken("the expired batch token", batch, http.StatusForbidden)
		s.wantToken("the expired service token", service, http.StatusForbidden)
		s.wantToken("a token that has not expired", lasting, http.StatusOK)
		s.wantToken("a new batch token", s.createToken("batch", "1h"), http.StatusOK)
	}
	s.setClocks(-day)
	check()
	s.reboot(-day)
	check()
}

func tokenExpiresDuringOutage(s *site) {
	unknown, revoked := s.createToken("service", "1h"), s.createToken("service", "1h")
	var wrapped struct {
		Info struct{ Token string } `json:"wrap_info"`
	}
	s.decode(s.put("sys/wrapping/wrap", `{"a":"b"}`, "X-Vault-Wrap-TTL", "1h"), &wrapped)

	s.setClocks(wallclock.To1970())
	s.awaitLog(s.Nodes[0], "the clock was set back")
	s.put("secret/data/app", `{"data":{"a":"kept"}}`)

	s.reboot(wallclock.To1970())
	s.wantToken("a token of unknown age", unknown, http.StatusForbidden)
	s.wantToken("a new token", s.createToken("service", "1h"), http.StatusOK)
	unwrap := fmt.Sprintf(`{"token":%q}`, wrapped.Info.Token)
	if status, response := s.call(s.Nodes[0], s.Keys.Root, "PUT", "sys/wrapping/unwrap", unwrap); status != http.StatusBadRequest {
		s.t.Errorf("unwrapping a token of unknown age: %d %s", status, response)
	}
	s.put("auth/token/revoke", fmt.Sprintf(`{"token":%q}`, revoked))

	s.setClocks(0)
	s.wantToken("a token that has not expired", unknown, http.StatusOK)
	s.wantToken("a token that was revoked in 1970", revoked, http.StatusForbidden)
	s.put("sys/wrapping/unwrap", unwrap)
}

func deletedVersionsStayDeleted(s *site) {
	s.put("secret/metadata/timed", `{"delete_version_after":"48h"}`)
	s.put("secret/metadata/both", `{"delete_version_after":"48h"}`)
	for _, name := range []string{"timed", "now", "ahead", "both"} {
		s.put("secret/data/"+name, `{"data":{"a":"visible"}}`)
	}
	s.put("secret/delete/now", `{"versions":[1]}`)

	s.setClocks(year)
	s.put("secret/delete/ahead", `{"versions":[1]}`)
	s.put("secret/delete/both", `{"versions":[1]}`)
	s.put("secret/data/timed", `{"data":{"a":"second"}}`)

	for _, offset := range []time.Duration{0, -day} {
		s.setClocks(offset)
		for name, want := range map[string]bool{"timed": true, "now": false, "ahead": false, "both": false} {
			response := s.get(s.Nodes[0], "secret/data/"+name+"?version=1")
			if strings.Contains(response, "visible") != want {
				s.t.Errorf("with the clock at %v, %s returns %s", offset, name, response)
			}
		}
	}
}

func periodicWorkResumes(s *site) {
	n := s.Nodes[0]
	s.put("sys/mounts/transit", `{"type":"transit"}`)
	s.put("transit/keys/app", `{"auto_rotate_period":"24h"}`)
	s.put("identity/oidc/key/app", `{"rotation_period":"24h","verification_ttl":"240h","allowed_client_ids":"*"}`)
	s.put("identity/oidc/role/app", `{"key":"app"}`)

	s.put("sys/mounts/pki", `{"type":"pki","config":{"max_lease_ttl":"87600h"}}`)
	s.put("pki/root/generate/internal", `{"common_name":"root","key_type":"ec","ttl":"87600h"}`)
	s.put("pki/roles/app", `{"allow_any_name":true,"key_type":"ec"}`)
	s.put("pki/config/auto-tidy", `{"enabled":true,"tidy_revoked_certs":true,"interval_duration":"1s"}`)
	var issued struct {
		Data struct {
			Serial string `json:"serial_number"`
		}
	}
	s.decode(s.put("pki/issue/app", `{"common_name":"app","ttl":"720h"}`), &issued)
	s.put("pki/revoke", fmt.Sprintf(`{"serial_number":%q}`, issued.Data.Serial))

	// awaitWork waits for a CRL from the current date, a version of the transit key, and a new OIDC key.
	signingKeys := s.get(n, "identity/oidc/.well-known/keys")
	awaitWork := func(offset time.Duration, version int, rotatesOIDC bool) {
		s.await(n, "transit/keys/app", fmt.Sprintf(`"latest_version":%d`, version))
		poll.Within(s.t, poll.Timeout, func() error {
			crl, err := x509.ParseRevocationList([]byte(s.get(n, "pki/crl")))
			if err != nil {
				return err
			}
			if (time.Until(crl.ThisUpdate)-offset).Abs() > 3*day || len(crl.RevokedCertificateEntries) != 1 {
				return fmt.Errorf("the CRL of %v has %d entries", crl.ThisUpdate, len(crl.RevokedCertificateEntries))
			}
			return nil
		})
		if rotatesOIDC {
			previous := signingKeys
			poll.Until(s.t, "a new OIDC key", func() bool { return s.get(n, "identity/oidc/.well-known/keys") != previous })
		}
		signingKeys = s.get(n, "identity/oidc/.well-known/keys")
	}

	s.setClocks(year)
	awaitWork(year, 2, true)
	s.setClocks(0)
	awaitWork(0, 3, false)

	s.put("pki/config/auto-tidy", `{"enabled":false}`)
	s.setClocks(25 * time.Hour)
	awaitWork(25*time.Hour, 4, true)
}

func backupsOutlastWrongClocks(s *site) {
	n, dir := s.Nodes[0], s.t.TempDir()
	const schedule = "sys/storage/raft/snapshot-auto/config/daily"
	s.put(schedule, fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"24h","retain":1}`, dir))
	first := s.awaitSnapshot(dir, 0)
	s.put("secret/data/later", `{"data":{"a":"later"}}`)
	beforeJumps := time.Now()

	for _, offset := range []time.Duration{wallclock.To1970(), year, -3 * day} {
		s.reboot(offset)
		s.awaitSnapshot(dir, offset)

		s.must(n.Terminate()) // so that its pruning has finished
		if files := s.snapshots(dir); !slices.Contains(files, first) {
			s.t.Fatalf("with the clock at %v, %s was deleted, which leaves %v", offset, first, files)
		}
	}

	verify := s.Vault(s.t.Context(), n, "operator", "raft", "snapshot", "inspect", "-at="+beforeJumps.Format(time.RFC3339Nano), "file://"+dir)
	if out, _ := verify.CombinedOutput(); !strings.Contains(string(out), filepath.Base(first)) {
		s.t.Errorf("-at does not choose %s:\n%s", first, out)
	}
}
