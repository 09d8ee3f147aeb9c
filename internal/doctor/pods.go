package doctor

import (
	"cmp"
	"slices"
	"strings"
)

// PodObject is a Kubernetes object that a node's pod needs in order to start again, and that the node could check.
type PodObject struct {
	Kind string `json:"kind"`
	Name string `json:"name"` // "" for the service account

	FromChart bool     `json:"from_chart"` // it is the chart's own ConfigMap
	CronJob   string   `json:"cron_job"`   // that generates this Secret
	Seals     []string `json:"seals"`      // the static seals whose keys are in this Secret

	Missing         bool     `json:"missing"` // it is deleted, or has none of the keys that the pod reads
	MissingKeys     []string `json:"missing_keys"`
	ChangedKeys     []string `json:"changed_keys"` // since the container started
	TemplateChanged bool     `json:"template_changed"`
}

func (o PodObject) isBroken() bool  { return o.Missing || len(o.MissingKeys) > 0 }
func (o PodObject) isChanged() bool { return o.TemplateChanged || len(o.ChangedKeys) > 0 }

// podProblem is an object that is broken or changed, with the members that report it.
type podProblem struct {
	PodObject
	members []Member
}

// podProblems returns one problem for each object. Kubelets notice a change at different times, so the reports may differ.
func (f Facts) podProblems() (problems []*podProblem) {
	byName := map[string]*podProblem{}
	for _, m := range f.Members {
		for _, o := range m.podObjects() {
			if !o.isBroken() && !o.isChanged() {
				continue
			}

			name := o.Kind + "/" + o.Name
			p := byName[name]
			if p == nil {
				p = &podProblem{PodObject: o}
				byName[name] = p
				problems = append(problems, p)
			}

			p.Missing = p.Missing || o.Missing
			p.MissingKeys = sortedUnion(p.MissingKeys, o.MissingKeys)
			p.ChangedKeys = sortedUnion(p.ChangedKeys, o.ChangedKeys)
			p.members = append(p.members, m)
		}
	}
	return problems
}

func (m Member) podObjects() []PodObject {
	if m.Local == nil {
		return nil
	}
	return m.Local.Pod
}

func sortedUnion(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func (f Facts) checkPods(c *Check) {
	cmd := f.commands()
	problems := f.podProblems()
	staysSealed := f.checkSealKeys(c)
	canRestart := !staysSealed && !slices.ContainsFunc(problems, (*podProblem).isBroken)

	for _, p := range problems {
		switch {
		case p.Kind == "PersistentVolumeClaim":
			c.add(Critical, "pod_claim_deleted", cmd.retainVolume(p.Name),
				"Node %s would lose a volume with its pod, because the claim %s is being deleted", p.members[0].ID, p.Name)
		case p.Kind == "ServiceAccount":
			c.add(Critical, "pod_account_invalid", cmd.reapplyChart()+"\n"+cmd.renewPodTokens(),
				"A deleted pod may not come back: Kubernetes rejects its token, probably because the service account was deleted")
		case p.isBroken():
			c.add(Critical, "pod_object_missing", cmd.restoreObject(p.PodObject),
				"A deleted pod would not come back, because the %s %s %s", p.Kind, p.Name, p.describeLoss())
		case !canRestart: // the remaining fixes would delete pods that cannot come back
		case p.TemplateChanged:
			c.addEffect("version_mismatch", Warning, "pod_template_changed", f.replaceNextPod(p.members),
				"The StatefulSet %s has a new pod template that not every node has started with", p.Name)
		default:
			c.add(Warning, "pod_values_changed", f.applyValuesFix(p),
				"The %s %s has changes that not every node has started with (%s)", p.Kind, p.Name, strings.Join(p.ChangedKeys, ", "))
		}
	}
}

func (o PodObject) describeLoss() string {
	keys := strings.Join(o.MissingKeys, ", ")
	switch {
	case keys == "":
		return "is missing"
	case o.Missing:
		return "is missing, or lacks " + keys
	}
	return "lacks " + keys
}

// checkSealKeys reports static seals that fail although their Secret exists.
func (f Facts) checkSealKeys(c *Check) (staysSealed bool) {
	var secrets []PodObject
	severity := Warning
	for _, m := range f.Members {
		for _, o := range m.podObjects() {
			if !slices.ContainsFunc(m.Local.Seals, o.breaksSeal) {
				continue
			}

			if !slices.ContainsFunc(m.Local.Seals, Seal.unseals) {
				severity = Critical
			}
			if !slices.ContainsFunc(secrets, o.isSameObject) {
				secrets = append(secrets, o)
			}
		}
	}

	for _, o := range secrets {
		isReported := slices.ContainsFunc(f.podProblems(), func(p *podProblem) bool { return p.Missing && p.isSameObject(o) })
		if !isReported {
			c.add(severity, "seal_unhealthy", f.commands().restoreObject(o),
				"A static seal would not unseal the nodes, because its key in the Secret %s is missing or has changed", o.Name)
		}
	}
	return severity == Critical
}

func (o PodObject) isSameObject(other PodObject) bool {
	return o.Kind == other.Kind && o.Name == other.Name
}

func (o PodObject) breaksSeal(s Seal) bool {
	return s.Enrolled && s.Status == Critical && slices.Contains(o.Seals, s.Name)
}

// withoutPodSymptoms returns a copy of f without the faults whose cause checkPods reports.
func (f Facts) withoutPodSymptoms() Facts {
	f.Members = slices.Clone(f.Members)
	for i, m := range f.Members {
		if m.Local != nil {
			f.Members[i].Local = m.Local.withoutPodSymptoms()
		}
	}
	return f
}

func (l Local) withoutPodSymptoms() *Local {
	l.Seals = slices.Clone(l.Seals)
	for _, o := range l.Pod {
		isHelmUpgrade := o.TemplateChanged && slices.Equal(l.ConfigChanges, []string{"ConfigMap"})
		if o.isBroken() || isHelmUpgrade {
			l.ConfigChanges = nil
		}

		for i, s := range l.Seals {
			if o.breaksSeal(s) {
				l.Seals[i].Status = OK
			}
		}
	}
	return &l
}

// podSummary continues the power summary. It names only what every node has checked.
func (f Facts) podSummary() string {
	var checked []string // the labels that all members so far have in common
	for i, m := range f.Members {
		var labels []string
		for _, o := range m.podObjects() {
			if i == 0 || slices.Contains(checked, o.label()) {
				labels = append(labels, o.label())
			}
		}
		checked = sortedUnion(labels, nil)
	}

	if len(checked) == 0 {
		return " Whether Kubernetes can start the pods again was not checked."
	}
	return " The pods still have their " + strings.Join(checked, ", ") +
		". This check misses a deleted Secret or ConfigMap that was immutable. Other needs, such as images, were not checked."
}

// label is the same for all pods.
func (o PodObject) label() string {
	labels := map[string]string{
		"PersistentVolumeClaim": "volume claims",
		"PriorityClass":         "priority class",
		"Service":               "headless Service",
		"ServiceAccount":        "service account",
		"StatefulSet":           "StatefulSet",
	}
	return cmp.Or(labels[o.Kind], o.Kind+" "+o.Name)
}

func (c commands) isInKit(o PodObject) bool {
	return o.Kind == "Secret" && o.Name == c.recommended+"-recovery"
}

func (c commands) restoreObject(o PodObject) string {
	const delay = "  # the pods notice within two minutes"

	namespace := quote(c.namespace)
	isSource := o.Kind == "Secret" || o.Kind == "ConfigMap"
	switch {
	case c.isInKit(o):
		return "kubectl apply -f recovery-kit.yaml" + delay
	case o.CronJob != "":
		job := quote(o.CronJob)
		return "# If the CA was lost too, this creates a new one, and clients need the new ca.crt\n" +
			"kubectl create job -n " + namespace + " --from=cronjob/" + job + " " + job + "-$(date +%s)" + delay
	case isSource && !o.FromChart:
		return "kubectl apply -n " + namespace + " -f <" + strings.ToUpper(o.Kind) + "_MANIFEST>" + delay
	}
	return c.reapplyChart()
}

func (c commands) reapplyChart() string {
	return c.configure(Member{}, " # recreates the chart's objects; with GitOps, sync instead", "")
}

// renewPodTokens deletes no pod, because a rejected token cannot check that the service account is back.
func (c commands) renewPodTokens() string {
	return "kubectl get serviceaccounts -n " + quote(c.namespace) + "\n" +
		"# Once the servers' account is listed, delete one pod at a time. Wait until each is unsealed again"
}

// replaceNextPod deletes one of the members' pods, and the active node's last. Only a start shows whether new settings
// still unseal a pod. So the others must keep the quorum without it, and the next report stops if it did not come back.
func (f Facts) replaceNextPod(members []Member) string {
	next := members[0]
	if i := slices.IndexFunc(members, func(m Member) bool { return !m.Active }); i >= 0 {
		next = members[i]
	}

	if slices.ContainsFunc(f.Members, Member.blocksPodReplacement) {
		return rerun + "  # delete no pod until every node is ready and would start. First fix the other findings"
	}
	if !f.othersHaveQuorum(next, Member.isReady) {
		return saveSnapshot + "\n" +
			"# The cluster stops while the pod of node " + next.ID + " is replaced, and stays sealed if the change has removed its seal.\n" +
			"# First check that the change is intended and keeps the seals, and that you have the key shares. Then delete that pod"
	}

	return f.commands().restart(f.mayRestart(next), next) + "  # node " + next.ID + "; once it is unsealed, run the doctor again"
}

func (m Member) blocksPodReplacement() bool {
	if !m.isReady() || m.Local == nil {
		return true
	}
	return m.Local.ConfigInvalid || m.Local.TLSError != "" || len(m.Local.Unreachable) > 0
}

// applyValuesFix also updates the kit, because no check can see that the owner's copy is outdated.
func (f Facts) applyValuesFix(p *podProblem) string {
	restart := f.replaceNextPod(p.members)
	if !f.commands().isInKit(p.PodObject) {
		return restart
	}

	const undo = "# To undo a mistake, apply the recovery kit. " +
		"Its line \"data: null\", which older kits lack, removes added keys. Otherwise:\n"
	return undo + restart + "\n# After the last pod:\n" + f.rerunSetup()
}

// retainVolume keeps the data, because Kubernetes cannot cancel the deletion of a claim.
func (c commands) retainVolume(claim string) string {
	volume := `"$(kubectl get pvc -n ` + quote(c.namespace) + " " + quote(claim) + ` -o jsonpath='{.spec.volumeName}')"`
	return "kubectl patch pv " + volume + ` -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'` + "\n" +
		saveSnapshot + "\n" +
		"# The next pod gets an empty volume. Delete this pod only if a majority of the other nodes is healthy.\n" +
		"# Otherwise it needs a restore: docs/operations/backup.md"
}
