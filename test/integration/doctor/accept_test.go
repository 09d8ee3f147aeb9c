//go:build integration

package doctor_test

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestAcceptedWarnings(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{})
	s.backUpTo(s3test.New(t).Access)

	config, err := os.ReadFile(s.node.Config)
	must(t, err)
	accept := func(codes string) {
		must(t, os.WriteFile(s.node.Config, fmt.Appendf(nil, "%s\naccepted_warnings = [%s]\n", config, codes), 0o600))
		must(t, syscall.Kill(s.node.PID(), syscall.SIGHUP))
	}

	accept(`"too_few_nodes", "manual_unseal", "audit_missing"`)
	s.passes(doctor.Nodes, doctor.Power, doctor.Backup, doctor.Access, doctor.Audit, doctor.Resources)
	s.exports(`vault_doctor_status{check="nodes"} 0`)
	out, _ := s.run("vault operator doctor")
	if !strings.Contains(out, "accepted  Can I lose a node?") || !strings.Contains(out, "[too_few_nodes]") {
		t.Errorf("the report must show the accepted warning:\n%s", out)
	}

	accept(`"manual_unseal"`)
	s.finds(doctor.Nodes, doctor.Warning, "too_few_nodes", "1 voter")
}
