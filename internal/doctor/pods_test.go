package doctor

import (
	"strings"
	"testing"
)

func healthyPods() Facts {
	f := healthy(3)
	f.Namespace, f.Recommended = "vault", "vault"
	for _, m := range f.Members {
		m.Local.Pod = []PodObject{
			{Kind: "Secret", Name: "vault-recovery", Seals: []string{"kms"}},
			{Kind: "Secret", Name: "vault-tls", CronJob: "vault-tls"},
			{Kind: "StatefulSet", Name: "vault"},
			{Kind: "ServiceAccount"},
			{Kind: "PersistentVolumeClaim", Name: "shared"},
		}
	}
	return f
}

func TestPodsGiveOneFindingPerCause(t *testing.T) {
	const recovery, tls, set, account, claim = 0, 1, 2, 3, 4
	for _, c := range []struct {
		want, fix string
		change    func(*Local)
	}{
		{"critical pod_object_missing", "cronjob/vault-tls", func(l *Local) { l.Pod[tls].Missing = true }},
		{"critical pod_object_missing", "cronjob/vault-tls", func(l *Local) { l.Pod[tls].Missing, l.Pod[set].TemplateChanged = true, true }},
		{"critical pod_object_missing", "recovery-kit", func(l *Local) { l.Pod[recovery].MissingKeys = []string{"A"} }},
		{"critical pod_object_missing", "recovery-kit", func(l *Local) { l.Pod[recovery].Missing, l.Seals[0].Status = true, Critical }},
		{"critical seal_unhealthy", "recovery-kit", func(l *Local) { l.Seals[0].Status = Critical }},
		{"critical pod_object_missing", "helm upgrade", func(l *Local) { l.Pod[set].Missing = true }},
		{"critical pod_account_invalid", "helm upgrade", func(l *Local) { l.Pod[account].Missing = true }},
		{"critical pod_claim_deleted", "Retain", func(l *Local) { l.Pod[claim].Missing = true }},
		{"warning pod_values_changed", "delete pod -n vault n1;", func(l *Local) { l.Pod[recovery].ChangedKeys = []string{"A"} }},
		{"warning pod_values_changed", "setup -check-kit >> recovery-kit.yaml", func(l *Local) { l.Pod[recovery].ChangedKeys = []string{"A"} }},
		{"warning pod_template_changed", "delete pod", func(l *Local) { l.Pod[set].TemplateChanged, l.ConfigChanges = true, []string{"ConfigMap"} }},
	} {
		f := healthyPods()
		for _, m := range f.Members {
			c.change(m.Local)
		}

		power := Evaluate(f).Check(Power)
		if codes(Report{Checks: []Check{*power}}) != c.want || !strings.Contains(power.Findings[0].Fix, c.fix) {
			t.Errorf("got %+v, want %s with %q", power.Findings, c.want, c.fix)
		}
	}
}

func TestPodIsDeletedOnlyIfTheOthersKeepTheQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		deleted string
		change  func(*Facts)
	}{
		"a standby first":       {"n1", func(*Facts) {}},
		"the active node last":  {"n0", func(f *Facts) { f.Members[1].Local.Pod, f.Members[2].Local.Pod = nil, nil }},
		"the last server":       {"", func(f *Facts) { f.Members = f.Members[:1] }},
		"two servers":           {"", func(f *Facts) { f.Members = f.Members[:2] }},
		"two voters":            {"", func(f *Facts) { f.Members[2].Voter = false }},
		"one came back sealed":  {"", func(f *Facts) { f.Members[2].Sealed = true }},
		"one did not come back": {"", func(f *Facts) { f.Members[2].Responds, f.Members[2].Local = false, nil }},
		"it would not start":    {"", func(f *Facts) { f.Members[1].Local.ConfigInvalid = true }},
		"no service account":    {"", func(f *Facts) { f.Members[0].Local.Pod[3].Missing = true }},
	} {
		f := healthyPods()
		for _, m := range f.Members {
			m.Local.Pod[2].TemplateChanged = true
		}
		c.change(&f)

		var power Check
		f.checkPods(&power)
		_, arguments, _ := strings.Cut(power.Findings[0].Fix, "kubectl delete pod -n vault ")
		if deleted, _, _ := strings.Cut(arguments, ";"); deleted != c.deleted {
			t.Errorf("%s: the fix deletes %q, want %q:\n%s", name, deleted, c.deleted, power.Findings[0].Fix)
		}
	}
}

func TestPodSummaryNamesOnlyWhatEveryNodeChecked(t *testing.T) {
	for checked, want := range map[int]string{
		0: "can start the pods again was not checked",
		2: "still have their Secret vault-recovery, Secret vault-tls. This check",
	} {
		f := healthyPods()
		f.Members[1].Local.Pod = f.Members[1].Local.Pod[:checked]

		if power := Evaluate(f).Check(Power); power.Status != OK || !strings.Contains(power.Summary, want) {
			t.Errorf("got %+v, want %q", power, want)
		}
	}
}
