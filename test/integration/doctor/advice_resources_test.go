//go:build integration

package doctor_test

import (
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func TestAuditToNullDevices(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, os.Symlink(os.DevNull, dir+"/link"))
	s := start(t, cluster.Options{
		Config: `
audit_directories = ["` + dir + `"]
audit "file" "file" { file_path = "stdout" }
audit "file" "link" { file_path = "` + dir + `/link" }
audit "file" "zero" { file_path = "/dev/zero" }`,
		Wrap: func(_ int, command []string) []string {
			return append([]string{"sh", "-c", `exec "$@" >/dev/null`, "sh"}, command...)
		},
	})

	s.sh(s.finds(doctor.Audit, doctor.Warning, "audit_missing", "keeps its records").Fix)
	s.passes(doctor.Audit)
}

func TestFullLeaseQuota(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	const createToken = "vault token create -namespace=team -policy=default"

	s.sh("vault namespace create team; vault write sys/quotas/lease-count/team path=team/ inheritable=true max_leases=1")
	s.passes(doctor.Resources)

	s.sh(createToken)
	s.sh(s.finds(doctor.Resources, doctor.Warning, "lease_quota_full", "team").Fix)
	s.passes(doctor.Resources)

	s.sh(createToken)
	if got := s.sh("vault read -field=inheritable sys/quotas/lease-count/team"); got != "true" {
		t.Errorf("the fix set inheritable to %s", got)
	}
}
