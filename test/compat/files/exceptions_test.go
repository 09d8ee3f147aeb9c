package files_test

import (
	"slices"
	"testing"
)

// exceptions are the facts that today's binary cannot keep. Each must name exactly the releases that had it.
var exceptions = []struct {
	scenario string
	fact     string
	releases []string
	reason   string
}{
	{
		scenario: "backup-directory",
		fact:     "a snapshot is named backups/vault-snapshot-<time>.snap",
		releases: []string{"e0fdd71", "8b17094", "96dfe09b"},
		reason:   "Retention could not tell its own snapshots from another cluster's. Release b1d21557 added the owner to the name.",
	},
	{
		scenario: "backup-directory",
		fact:     "every file is a snapshot",
		releases: []string{"e0fdd71", "8b17094", "96dfe09b"},
		reason:   "Release b1d21557 added receipts, and deletes its snapshots that have none.",
	},
	{
		scenario: "backup-directory",
		fact:     "the last snapshot's receipt is NAME.snap.json",
		releases: []string{"b1d21557"},
		reason:   "That name sorts last, so a job that copies the last file got no backup. In earlier releases, it got a snapshot.",
	},
	{
		scenario: "backup-directory",
		fact:     "receipt $.terms.*: number",
		releases: []string{"c61b628d"},
		reason:   "It served a guess at which clone is production. That release reads receipts without it.",
	},
	{
		scenario: "backup-bucket",
		fact:     "receipt $.terms.*: number",
		releases: []string{"c61b628d"},
		reason:   "It served a guess at which clone is production. That release reads receipts without it.",
	},
	{
		scenario: "audit",
		fact:     "write request $.request.data.data.number: number",
		releases: []string{"e0fdd71", "8b17094"},
		reason:   "A numeric secret appeared in plaintext. It is now a hash.",
	},
	{
		scenario: "audit",
		fact:     "write response $.request.data.data.number: number",
		releases: []string{"e0fdd71", "8b17094"},
		reason:   "A numeric secret appeared in plaintext. It is now a hash.",
	},
}

func TestExceptionsAreComplete(t *testing.T) {
	for _, e := range exceptions {
		hasScenario := slices.ContainsFunc(scenarios, func(s scenario) bool { return s.name == e.scenario })
		if !hasScenario || len(e.releases) == 0 || e.reason == "" {
			t.Errorf("the exception for %q needs an existing scenario, releases and a reason", e.fact)
		}
	}
}
