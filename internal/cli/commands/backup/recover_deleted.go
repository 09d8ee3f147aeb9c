package backup

import (
	"fmt"
	"slices"
	"strings"
)

// warnOfDeleted tells a person which recovered paths had been deleted. Nothing records whether a deletion was a mistake.
func (s snapshotSearch) warnOfDeleted(lines []recoveredPath, counts map[string]int) {
	created := counts["created"] > 0
	undeleted := counts["updated"] > 0 && s.target.V2 // only KV version 2 keeps a deleted secret's metadata
	var which []string
	if created {
		which = append(which, `Each "created" path had no live value.`)
	}
	if undeleted && s.options.overwrite {
		which = append(which, `An "updated" secret had another value, or its current version was deleted.`)
	} else if undeleted {
		which = append(which, `Each "updated" secret had a deleted or destroyed current version.`)
	}
	if len(which) == 0 || !s.call.ErrIsTerminal {
		return
	}

	text := slices.Concat([]string{"", "WARNING! -recursive also recovers what was deleted on purpose."}, which, s.deletedEarlier(lines))
	s.call.Warn(strings.Join(append(text, s.deletedAdvice()), "\n"))
}

// deletedEarlier lists the paths that a newer snapshot already lacked. They are the least likely to be part of the accident.
func (s snapshotSearch) deletedEarlier(lines []recoveredPath) (text []string) {
	for _, line := range lines {
		if line.wasDeletedEarlier {
			text = append(text, "    "+s.call.ErrName(line.Path))
		}
	}

	if len(text) == 0 {
		return nil
	}
	return slices.Insert(text, 0, "Check these first. They were deleted earlier, so only older snapshots have them:")
}

func (s snapshotSearch) deletedAdvice() string {
	if s.options.dryRun {
		return "To leave a path deleted, recover only the subfolders or paths that you need."
	}

	advice := fmt.Sprintf(`To delete a path again, pass it to "%s delete".`, s.call.Words[0])
	if s.target.V2 {
		advice += fmt.Sprintf("\n"+`To erase its earlier versions too, pass it without data/ to "%s kv metadata delete".`, s.call.Words[0])
	}
	if s.call.Given("address", "agent-address", "namespace", "ns") {
		advice += "\nPass the same address and namespace as to this command."
	}
	return advice
}
