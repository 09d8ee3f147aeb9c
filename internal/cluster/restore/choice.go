package restore

import (
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/doctor"
)

// urlSetting is how to name a snapshot. Any client may read it.
const urlSetting = "the restore block's url (with Helm, server.restore.url)"

// describeChoices says how to restore each of the snapshots. The commands are comments, so that pasting all runs none.
func (s *Source) describeChoices(choices []offsite.Snapshot) string {
	lines := []string{"Put one of these lines, without its #, into the restore block, and restart the servers that wait:"}
	if s.HelmNamespace != "" {
		lines = []string{"Run one of these commands without its #, with the release and chart that you installed:"}
	}

	for _, choice := range choices {
		command := fmt.Sprintf("url = %q", choice.URL)
		if s.HelmNamespace != "" {
			command = doctor.NameSnapshotCommand(s.HelmNamespace, choice.URL)
		}
		lines = append(lines, "#   "+command)
	}

	lines = append(lines, "To list the secrets that differ first:", "#   "+doctor.DiffCommand(choices[0].URL, choices[1].URL))
	return strings.Join(append(lines, `After the restore, run "vault operator doctor" for the remaining steps.`), "\n")
}

// describeFreshStart says how to get an empty cluster instead. With recommended=true, the chart always writes a restore block.
func (s *Source) describeFreshStart() string {
	if s.HelmNamespace != "" {
		return "To initialize an empty cluster instead, set that value to a prefix without snapshots. " +
			"With recommended=true, the prefix is BACKUP_URL in the recovery Secret"
	}
	return "To initialize an empty cluster or upload a snapshot instead, remove the restore block and restart the servers"
}
