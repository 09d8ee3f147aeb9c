//go:build charts

package charts

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/doctor"
)

func TestAdviceRepairsTheRestoreBlock(t *testing.T) {
	for recommended, installed := range map[string]string{
		"vault": "recommended=true",
		"":      "server.ha.enabled=true,server.ha.raft.enabled=true",
	} {
		report := doctor.Evaluate(doctor.Facts{
			Namespace:   "vault",
			Recommended: recommended,
			Members:     []doctor.Member{{Active: true}},
			Keys:        doctor.Keys{SharesUnseal: true},
			Schedules: []doctor.Schedule{{
				Name: "recommended", Bucket: "backups", URL: "s3://backups/right", Taken: time.Now(),
				RestoreBlock: errors.New("no match"), RestorePinned: true, RestoreClusterID: "right-id",
			}},
		})
		command, _, _ := strings.Cut(report.Check(doctor.Backup).Findings[0].Fix, "\n")
		_, flags, _ := strings.Cut(command, "reuse-values ")

		installed += ",server.restore.url=s3://backups/outdated.snap,server.restore.at=2001-02-03T04:05:06Z,server.restore.clusterId=outdated"
		rendered, err := vault.template(t, slices.Concat([]string{"--set", installed}, strings.Fields(flags))...)
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		if strings.Contains(rendered, "outdated") || strings.Contains(rendered, "2001-02-03") || !strings.Contains(rendered, "right-id") {
			t.Errorf("%s leaves a wrong value:\n%s", command, rendered)
		}
	}
}
