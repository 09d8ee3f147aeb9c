package doctor

import "strings"

// Rivals are the other copies of the cluster that have stored changes which it may lack.
type Rivals struct {
	URLs    []string // the newest snapshot of each
	Moved   bool     // one stores its snapshots elsewhere now, so URLs lacks it
	OwnURL  string   // this cluster's, or ""
	Ahead   bool     // one of them has all changes of this cluster
	Problem string   // a sentence
}

func (s Schedule) hasRivals() bool { return len(s.Rivals.URLs) > 0 || s.Rivals.Moved }

// checkRivals is critical whatever other schedules exist, because the cluster itself may lack changes.
func (s Schedule) checkRivals(c *Check) {
	if s.hasRivals() {
		c.add(Critical, "backup_failing", s.rivalFix(), "In the schedule %q, %s", s.Name, s.Rivals.Problem)
	}
}

// rivalFix only compares. Owners paste a whole fix, so each command that chooses a history is a comment.
func (s Schedule) rivalFix() string {
	r := s.Rivals
	choose := "To keep the other data,"
	if r.Ahead {
		choose = "Otherwise"
	}

	var lines, comparisons []string
	if r.Ahead {
		lines = append(lines, "# If this cluster lacks those changes on purpose, see docs/operations/backup.md#choose-between-two-copies",
			"# If the other copy is in use, stop this cluster.")
	}
	if r.Moved {
		lines = append(lines, "# "+choose+" restore from the new location: docs/operations/backup.md#move-the-backups")
	}
	for _, url := range r.URLs {
		lines = append(lines, offerRestore(choose, url))
		if r.OwnURL != "" {
			comparisons = append(comparisons, DiffCommand(r.OwnURL, url))
		}
	}
	if !r.Ahead {
		lines = append(lines, "# To keep the data here, stop the other copy, and run:", "# vault write -f "+s.path("resume"))
	}

	if len(comparisons) == 0 {
		return strings.Join(lines, "\n") + "\n" + rerun
	}
	lines = append(lines, "# This lists the secrets that differ, and changes nothing. A is this cluster, and B is the other copy:")
	return strings.Join(append(lines, comparisons...), "\n")
}

// DiffCommand returns the command that lists the secrets in which two snapshots differ.
func DiffCommand(a, b string) string {
	return "vault operator raft snapshot diff " + quoteURL(a) + " " + quoteURL(b)
}
