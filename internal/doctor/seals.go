package doctor

import (
	"slices"
	"strings"
)

// sealFault is one way in which a seal fails. The nodes that have the same fault share a finding.
type sealFault struct {
	kind         sealFaultKind
	seal, detail string
}

type sealFaultKind int

const (
	sealFailing sealFaultKind = iota
	sealUnchecked
	sealMissing
	sealOwnCluster
	sealFileVolatile
	sealFilePipe
)

func (s Seal) isOwnCluster() bool { return s.OwnCluster }

func (s Seal) survivesPowerCut() bool {
	return s.unseals() && len(s.VolatileFiles) == 0 && len(s.Pipes) == 0
}

// isStranded reports whether the cluster has auto seals, and none of them would unseal m.
func (f Facts) isStranded(m Member) bool {
	return f.Keys.Auto && !slices.ContainsFunc(m.Local.Seals, Seal.unseals)
}

func (f Facts) checkSeals(c *Check, members []Member) {
	var faults []sealFault
	affected := map[sealFault][]Member{}

	for _, m := range members {
		if m.Local.SealMigration && !slices.ContainsFunc(m.Local.Seals, Seal.isOwnCluster) {
			c.add(Warning, "seal_change_pending", f.commands().unseal(m, " -migrate"),
				"Node %s needs a person after a restart, until its seal migration is complete", m.ID)
		}

		for _, fault := range f.sealFaults(m) {
			if affected[fault] == nil {
				faults = append(faults, fault)
			}
			affected[fault] = append(affected[fault], m)
		}
	}

	for _, fault := range faults {
		f.reportSealFault(c, fault, affected[fault])
	}
}

func (f Facts) sealFaults(m Member) (faults []sealFault) {
	hasDurableSeal := slices.ContainsFunc(m.Local.Seals, Seal.survivesPowerCut)
	for _, s := range m.Local.Seals {
		switch {
		case s.OwnCluster:
			faults = append(faults, sealFault{sealOwnCluster, s.Name, ""})
		case s.Status == Unknown:
			faults = append(faults, sealFault{sealUnchecked, s.Name, ""})
		case s.Status != OK:
			faults = append(faults, sealFault{sealFailing, s.Name, s.Text})
		case hasDurableSeal, !s.Enrolled: // the next start does not depend on this seal's files
		case len(s.VolatileFiles) > 0:
			faults = append(faults, sealFault{sealFileVolatile, s.Name, strings.Join(s.VolatileFiles, ", ")})
		case len(s.Pipes) > 0:
			faults = append(faults, sealFault{sealFilePipe, s.Name, strings.Join(s.Pipes, ", ")})
		}
	}

	if len(faults) == 0 && f.isStranded(m) && !m.Local.SealMigration {
		return []sealFault{{kind: sealMissing}}
	}
	return faults
}

func (f Facts) reportSealFault(c *Check, fault sealFault, members []Member) {
	nodes := nameNodes(members)
	stranded := slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !f.isStranded(m) })
	editConfig := f.commands().configure(members[0], "--set-json 'server.seals=<SEALS>'", "ssh -t {node} sudoedit <CONFIG_FILE>")

	switch fault.kind {
	case sealOwnCluster:
		f.reportOwnCluster(c, fault.seal, members[0], len(stranded) > 0)
	case sealUnchecked:
		c.add(Unknown, "not_checked", sealsStatus, "The check of the seal %q on %s has not finished", fault.seal, nodes)
	case sealMissing:
		c.add(Critical, "seal_unhealthy", sealsStatus, "Without any of the cluster's auto seals, %s would stay sealed", nodes)
	case sealFileVolatile:
		c.add(Warning, "seal_file_volatile",
			editConfig+"  # name a copy on a disk, and restart. If each boot recreates the file, accept this warning",
			"On %s, the seal %q needs %s, which is in memory and would not survive a power cut", nodes, fault.seal, fault.detail)
	case sealFilePipe:
		c.add(Warning, "seal_file_pipe",
			editConfig+"  # name a regular file, and restart. If each start fills the pipe, accept this warning",
			"On %s, the seal %q reads the pipe %s, so the next start cannot be checked", nodes, fault.seal, fault.detail)
	case sealFailing:
		switch len(stranded) {
		case 0:
			c.add(Warning, "seal_unhealthy", sealsStatus, "The seal %q fails on %s (%s)", fault.seal, nodes, fault.detail)
		case len(members):
			c.add(Critical, "seal_unhealthy", sealsStatus,
				"The seal %q fails (%s), so %s would stay sealed", fault.seal, fault.detail, nodes)
		default:
			c.add(Critical, "seal_unhealthy", sealsStatus,
				"The seal %q fails on %s (%s), so %s would stay sealed", fault.seal, nodes, fault.detail, nameNodes(stranded))
		}
	}
}

func (f Facts) reportOwnCluster(c *Check, name string, m Member, isStranded bool) {
	severity, effect := Warning, "It cannot unseal the cluster after a power cut, or decrypt a backup"
	if isStranded {
		severity = Critical
	}
	if isStranded && !f.Keys.SharesUnseal {
		effect = "If all nodes stop, the data and its backups may be lost for good"
	}

	fix := f.commands().configure(m, "--set-json 'server.seals=<PREVIOUS_SEALS>'  # then replace one pod at a time",
		"ssh -t {node} sudoedit <CONFIG_FILE>  # on every node: restore the previous seal blocks\n"+reloadNodes)
	_, isEnrolled := f.findSeal(func(s Seal) bool { return s.OwnCluster && s.Name == name && s.Enrolled })
	if isEnrolled {
		fix = f.commands().removeSeal(f.mayRestartEach(), m)
	}

	c.add(severity, "seal_own_cluster", fix, "The transit seal %q is this cluster itself. %s", name, effect)
}

const reloadNodes = "sudo systemctl reload strongroom  # on every node"

// removeSeal keeps the seal's block, disabled, because a node that restarts before the approval still needs it.
func (c commands) removeSeal(ok restartClearance, m Member) string {
	pods := `--set-json 'server.seals=<SEALS>'  # your seals, with "disabled":true in this one, and with {"type":"shamir"}
` + c.restart(ok, Member{}) + `  # each old pod in turn, while the seal's address leads to another unsealed pod`
	const machines = `ssh -t {node} sudoedit <CONFIG_FILE>  # on every node: set disabled = "true" in this seal. If missing, add enable_multiseal = true and seal "shamir" {}
` + reloadNodes

	return strings.Join([]string{
		"# Keep the cluster running. If you only changed the seal's address, change it back. Otherwise:",
		c.configure(m, pods, machines),
		applySeals,
		saveSnapshot + "  # older snapshots may need the removed seal",
	}, "\n")
}

// addRecommendedSeal keeps the key in the recovery Secret, so that the kit has it. Older backups may need an existing key, so that stays.
func (c commands) addRecommendedSeal() string {
	const steps = `key=$(kubectl get secret {name}-recovery -n {ns} -o 'jsonpath={.data.UNSEAL_KEY}') && [ -z "$key" ] && ` +
		`kubectl patch secret {name}-recovery -n {ns} -p "{\"stringData\":{\"UNSEAL_KEY\":\"$(openssl rand -hex 32)\"}}"
` + helmUpgrade + `--set-json 'server.seals=[{"type":"static","config":{"current_key_id":"1","current_key":"file:///vault/recovery/UNSEAL_KEY"}},{"type":"shamir"}]'
kubectl exec -it -n {ns} <POD> -- vault operator unseal  # once per key holder, in each pod that Kubernetes replaces
kubectl exec -it -n {ns} {name}-0 -- vault login -method=userpass username=admin
kubectl exec -it -n {ns} {name}-0 -- ` + applySeals + `
# Save your kit here as recovery-kit.yaml. Do not apply it until this has added the key:
`

	return strings.NewReplacer("{ns}", quote(c.namespace), "{name}", quote(c.recommended)).Replace(steps) +
		RewriteKitCommand(c.namespace, c.recommended+"-0")
}

func (c commands) restorePermissions(m Member, dir string) string {
	chmod := "chmod -R u+rwX " + quote(dir)
	return c.forPlatform(m, "kubectl exec -n {ns} {node} -- "+chmod+"  # if another user owns the file, run chown on the volume's machine",
		"sudo chown -R <SERVER_USER> "+quote(dir)+" && sudo "+chmod+"  # on {node}")
}
