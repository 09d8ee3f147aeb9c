package doctor

import (
	"cmp"
	"path"
	"strings"
	"time"
)

// This file has the commands that stop a node, or take its data. Owners paste a whole fix, so each needs a clearance.

const (
	replaceRunbook    = "docs/operations/nodes.md#replace-or-rejoin-a-node"
	replacePodRunbook = "docs/operations/nodes.md#replace-a-pods-volume"
)

func (c clearance) reason() string { return cmp.Or(c.obstacle, "nothing was checked") }

// chain runs the commands after the live check, and stops at the first failure.
func (c clearance) chain(commands ...string) string {
	if c.liveCheck != "" {
		commands = append([]string{c.liveCheck}, commands...)
	}
	return strings.Join(commands, " &&\n")
}

// guard turns a command of one line into a comment, unless it is safe.
func (c restartClearance) guard(command string) string {
	if c.isGranted {
		return c.chain(command)
	}
	return "# Not safe now, because " + c.reason() + ". Check that first, and only then run: " + command
}

// restart has a placeholder if m is the zero Member.
func (c commands) restart(ok restartClearance, m Member) string {
	command := c.forPlatform(m, "kubectl delete pod -n {ns} {node}", "ssh {node} sudo systemctl restart strongroom")

	hasChangedFile := c.namespace == "" && m.Local != nil && len(m.Local.ConfigChanges) > 0
	if ok.isGranted && hasChangedFile { // diagnose exits with 2 if it has only warnings
		return ok.chain(c.forPlatform(m, "", "{ ssh {node} sudo vault operator diagnose -config=<CONFIG_FILE> || [ $? = 2 ]; }"), command)
	}
	return ok.guard(command)
}

func (c commands) restartStatefulSet(ok restartClearance) string {
	return ok.guard("kubectl rollout restart -n " + quote(c.namespace) + " statefulset/" + quote(c.recommended))
}

// replace gives m an empty data directory, and keeps the old data. Without a clearance, it prints no command, not even as a comment.
func (c commands) replace(ok replaceClearance, m Member, dir string, now time.Time) string {
	if !ok.isGranted {
		return keepData(ok)
	}

	if c.namespace != "" {
		return ok.chain(c.forPlatform(m, `volume=$(kubectl get pvc -n {ns} data-{node} -o 'jsonpath={.spec.volumeName}') &&
kubectl patch pv "$volume" -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}' &&
kubectl delete pvc -n {ns} data-{node} --wait=false &&
kubectl delete pod -n {ns} {node}  # then unseal the new pod. The old data stays in the released volume
# If the new pod stays Pending because its claim is missing, delete only that pod again. See `+replacePodRunbook, ""))
	}

	// The directory may be a mount point, and may have Vault's files. So only our own files move, and they stay in it.
	// mkdir fails before anything has changed if the disk is unwritable, or if these commands have run before.
	// remove-peer checks the other voters once more.
	in := func(name string) string { return " " + c.remoteWord(path.Join(dir, name)) }
	aside := in("replaced-" + now.UTC().Format("20060102T150405Z"))
	sudo := c.forPlatform(m, "", "ssh {node} sudo ")
	return ok.chain(
		sudo+"mkdir -m 700"+aside,
		"vault operator raft remove-peer "+quote(m.ID),
		sudo+"systemctl stop strongroom",
		sudo+"mv"+in("node-identity.pem")+in("raft")+aside,
		sudo+"rm -f"+in("removed-from-cluster"),
		sudo+"systemctl start strongroom  # then join and unseal it",
	)
}

// offerReplacement is for a member whose data may be intact. Only the owner can check the condition.
func offerReplacement(ok replaceClearance, condition string) string {
	if !ok.isGranted {
		return keepData(ok)
	}
	return "# Only if " + condition + ", replace this node. The other voters have the data, and can write: " + replaceRunbook
}

func keepData(ok replaceClearance) string {
	return "# Keep the data of this node, because " + ok.reason() + ". See " + damageRunbook
}

// offerRestore is always a comment, because no check can tell which history the owner wants.
func offerRestore(conjunction, url string) string {
	return "# " + conjunction + " save a snapshot, and replace the data here:\n# vault operator raft snapshot restore " + quoteURL(url)
}

// offerDeletingCopies is always a comment, because no check can tell whether the owner needs a write in them.
func (c commands) offerDeletingCopies(m Member) string {
	saved := m.savedData()
	var command strings.Builder
	command.WriteString(c.remote(m) + "rm -r")
	for _, state := range saved.States {
		command.WriteString(" " + c.remoteWord(path.Join(saved.Dir, state)))
	}
	return "# Once you have checked that the cluster has the right data, delete the copy:\n# " + command.String()
}
