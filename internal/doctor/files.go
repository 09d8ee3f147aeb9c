package doctor

import (
	"regexp"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

const (
	damageRunbook = "docs/operations/nodes.md#a-file-is-damaged"

	// fileNewsAge is how long a verification is valid, and a repair is reported.
	fileNewsAge = 24 * time.Hour
)

// Files is the result of reading and checking a node's data files.
type Files struct {
	Dir        string        `json:"dir"`        // the node's data directory
	Unverified string        `json:"unverified"` // why there is no result
	Age        time.Duration `json:"age"`
	Damage     string        `json:"damage"`
	Forbidden  string        `json:"forbidden"` // a path that the server lacks permissions for
	Repaired   string        `json:"repaired"`  // the last damage that it no longer has
	RepairAge  time.Duration `json:"repair_age"`
}

func (f Facts) checkFiles(c *Check, m Member) {
	cmd := f.commands()
	files := m.Local.Files
	switch {
	case m.Local.DataMissing: // has its own finding
	case files.Forbidden != "":
		c.add(Critical, "data_permissions", cmd.restorePermissions(m, files.Dir),
			"Node %s may not come back, because it lacks permission to read or write %s", m.ID, files.Forbidden)
	case files.Damage != "":
		c.add(Critical, "data_damaged", f.adviseDamaged(m), "Node %s may not come back: %s", m.ID, withoutStartupAdvice(files.Damage))
	case files.Unverified != "":
		c.add(Unknown, "not_checked", rerun, "Node %s has not verified its files: %s", m.ID, files.Unverified)
	case files.Age > fileNewsAge:
		c.add(Unknown, "not_checked", cmd.logs(m), "Node %s has not verified its files for %s", m.ID, timing.Describe(files.Age))
	}
}

// withoutStartupAdvice removes what an error advises if the server exits with it. The finding's own fix may contradict that.
func withoutStartupAdvice(damage string) string {
	return regexp.MustCompile(`\. Keep this node's data\. .*?`+regexp.QuoteMeta(damageRunbook)).ReplaceAllString(damage, "")
}

func (f Facts) oldestVerification() (age time.Duration) {
	for _, m := range f.Members {
		if m.Local != nil {
			age = max(age, m.Local.Files.Age)
		}
	}
	return age
}

func (f Facts) checkRepairs(c *Check, m Member) {
	if files := m.Local.Files; files.Repaired != "" && files.RepairAge < fileNewsAge {
		c.add(Warning, "data_repaired",
			"sudo dmesg --level=err,warn  # on that node's machine; replace a failing disk. This warning lasts a day, or until a restart",
			"Node %s has repaired itself, but its disk may be failing. It found %s", m.ID, withoutStartupAdvice(files.Repaired))
	}
}

func (f Facts) adviseDamaged(m Member) string {
	ok := f.mayReplaceUnsaved(m)
	if !ok.isGranted {
		return "# The node may repair itself, so run the doctor again in a minute\n" +
			saveSnapshot + "  # may fail too. Do not restart the node\n" + keepData(ok)
	}
	if f.Namespace != "" {
		return "# The node may repair itself. Only if the finding remains after a minute, run this once:\n" +
			f.commands().replace(ok, m, m.Local.Files.Dir, f.Now)
	}
	return "# The node may repair itself, so this waits, and continues only if the finding remains\nsleep 60 &&\n" +
		f.commands().replace(ok, m, m.Local.Files.Dir, f.Now)
}
