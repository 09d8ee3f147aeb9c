package doctor

import (
	"slices"
	"strings"
	"unicode"
)

// isKitSchedule reports whether s takes its bucket and credentials from the recovery kit, through "operator setup".
func (f Facts) isKitSchedule(s Schedule) bool { return f.Recommended != "" && s.Name == "recommended" }

func (f Facts) fillRecommended(template string) string {
	return strings.NewReplacer("{ns}", quote(f.Namespace), "{name}", quote(f.Recommended)).Replace(template)
}

// rerunSetup makes the kit's schedule write where the kit restores from.
func (f Facts) rerunSetup() string {
	return f.fillRecommended(`kubectl exec -it -n {ns} {name}-0 -- vault login -method=userpass username=admin
(umask 077; kubectl exec -i -n {ns} {name}-0 -- vault operator setup -check-kit >> recovery-kit.yaml < recovery-kit.yaml)`)
}

// changeKit changes the bucket or its credentials in the kit, the Secret and the schedule.
func (f Facts) changeKit(edit string) string {
	ok := f.mayRestartEach()
	restart := f.commands().restartStatefulSet(ok)
	if ok.isGranted {
		restart += " &&"
	}

	return f.fillRecommended(`# In your recovery kit's last Secret {name}-recovery, `+edit+`. Then:
kubectl apply -f recovery-kit.yaml
`+restart+`
kubectl rollout status -n {ns} statefulset/{name}
`) + f.rerunSetup()
}

func (f Facts) addOffsiteFix() string {
	hasKitBucket := slices.ContainsFunc(f.Schedules, func(s Schedule) bool { return f.isKitSchedule(s) && s.Bucket != "" })
	switch {
	case f.Recommended == "":
		return addSchedule
	case hasKitBucket:
		return f.changeKit("set BACKUP_URL and the AWS_* values to a bucket outside the cluster")
	}
	return f.rerunSetup()
}

func (s Schedule) confirmFix() string {
	return "vault write " + s.path("config") + " offsite_endpoint=" + quote(s.Endpoint)
}

func (s Schedule) backupFix() string { return "vault operator raft snapshot backup " + quote(s.Name) }

func (f Facts) repairFix(s Schedule) string {
	if f.isKitSchedule(s) {
		return "# If the kit is right, remove the cause that the error names, and run only: " + s.backupFix() + "\n" +
			f.changeKit("correct BACKUP_URL or the AWS_* values")
	}
	return "vault write " + s.path("config") + " <SETTING>=<VALUE>  # or remove the cause that the error names\n" + s.backupFix()
}

func (f Facts) newPrefixFix(s Schedule) string {
	if f.isKitSchedule(s) {
		return f.changeKit("give BACKUP_URL an unused prefix")
	}
	return "vault write " + s.path("config") + " path_prefix=<NEW_PREFIX>"
}

// quoteURL gives a placeholder for a name from a bucket with a line break, which would end a comment despite the quotes.
func quoteURL(url string) string {
	if strings.ContainsFunc(url, unicode.IsControl) {
		return "<URL>"
	}
	return quote(url)
}

// editRestoreBlock says what a machine's restore block needs to choose the newest snapshot of s.
func (s Schedule) editRestoreBlock() string {
	settings := "url to " + quoteURL(s.URL)
	if s.RestoreClusterID != "" {
		settings += " and its cluster_id to " + quote(s.RestoreClusterID)
	}

	return "ssh -t {node} sudoedit <CONFIG_FILE>  # on every node: set the restore block's " + settings + "\n" +
		"# The block needs this bucket's endpoint and credentials, and must name no time\n" +
		"# Then restart each node in turn, and wait until it is unsealed"
}

// restoreBlockFix makes the restore block choose the newest snapshot.
func (f Facts) restoreBlockFix(s Schedule) string {
	flags := "--set server.restore.at="
	if s.RestoreClusterID != "" {
		flags += " --set-string server.restore.clusterId=" + quote(s.RestoreClusterID)
	}

	switch {
	case f.Recommended == "":
		flags += " --set server.restore.url=" + quote(s.URL) + "\n" +
			"# The Secret in server.restore.secretName needs this bucket's endpoint and credentials\n" +
			f.commands().restart(f.mayRestartEach(), Member{}) + "  # each pod in turn; wait until it is unsealed"
		return f.commands().configure(f.active(), flags, s.editRestoreBlock())
	case s.RestorePinned || s.RestoreClusterID != "":
		return f.commands().configure(f.active(), flags+" --set server.restore.url=", "")
	case !slices.ContainsFunc(f.Schedules, f.isKitSchedule):
		return f.rerunSetup()
	}
	return f.changeKit("check that BACKUP_URL and the AWS_* values are those of your off-site bucket")
}
