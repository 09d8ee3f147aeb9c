//go:build integration

package doctor_test

import (
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func inDays(n int) string { return time.Now().UTC().AddDate(0, 0, n).Format(time.DateOnly) }

func TestExpiringSecretReachesTheHeartbeat(t *testing.T) {
	t.Parallel()
	m := newMonitor(t)
	s := start(t, cluster.Options{Config: m.block() + `accepted_warnings = ["too_few_nodes", "manual_unseal", "audit_missing", "disk_space"]`})
	s.backUpTo(s3test.New(t).Access)

	s.sh(`vault namespace create team; export VAULT_NAMESPACE=team
vault secrets enable kv-v2; vault kv put kv-v2/a k=v; vault kv metadata patch -expires-at=2020-01-01 kv-v2/a`)
	m.awaitPing(s)

	const path = `'payroll/merger $(false); x'`
	s.sh("vault secrets enable -path=payroll kv-v2; vault kv put " + path + " k=v")
	s.sh("vault kv metadata patch -custom-metadata=expires_at=" + inDays(2) + " " + path)
	report, _ := s.run("vault operator doctor")
	if !strings.Contains(report, "[secret_expiring]") || strings.Contains(report, "payroll") || strings.Contains(report, "merger") {
		t.Errorf("the first report must have the warning, and no name:\n%s", report)
	}

	poll.Until(t, "a message with only the code", func() bool { return m.failure.Load() == "Strongroom needs attention: secret_expiring" })
	s.exports(`code="secret_expiring"`)

	s.sh("vault kv put " + path + " k=new")
	fix := s.finds(doctor.Resources, doctor.Warning, "secret_expiring", "1 KV secret").Fix
	if listed := s.sh(strings.NewReplacer("<DATE>", inDays(90), "<PATH>", path).Replace(fix)); !strings.Contains(listed, "payroll/merger") {
		t.Errorf("the fix does not name the secret:\n%s", listed)
	}
	if report := s.sh("vault read -format=json sys/doctor cached=true"); strings.Contains(report, "secret_expiring") {
		t.Errorf("the cached report still warns:\n%s", report)
	}
	m.awaitPing(s)
}

func TestExpiredSecretCanBeAccepted(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Config: `accepted_warnings = ["secret_expired"]`})

	s.sh("vault secrets enable kv-v2; vault kv put kv-v2/a k=v; vault kv metadata patch -expires-at=2020-01-01 kv-v2/a")
	s.passes(doctor.Resources)
	if accepted := s.report().Check(doctor.Resources).Accepted; len(accepted) != 1 || accepted[0].Code != "secret_expired" {
		t.Errorf("the accepted warnings are %+v", accepted)
	}
}
