package doctor

import (
	"os/exec"
	"strings"
	"testing"
)

func TestSealFaultOnEveryNodeIsOneFinding(t *testing.T) {
	for want, change := range map[string]func(*Local){
		"critical seal_unhealthy":    func(l *Local) { l.Seals[0].Status = Critical },
		"unknown not_checked":        func(l *Local) { l.Seals[0].Status = Unknown },
		"warning seal_file_volatile": func(l *Local) { l.Seals[0].VolatileFiles = []string{"/run/key"} },
		"warning seal_file_pipe":     func(l *Local) { l.Seals[0].Pipes = []string{"/dev/fd/3"} },
		"critical seal_own_cluster": func(l *Local) {
			l.Seals[0].Status, l.Seals[0].OwnCluster, l.SealChange = Critical, true, true
		},
		"": func(l *Local) {
			l.Seals = append(l.Seals, l.Seals[0])
			l.Seals[1].VolatileFiles = []string{"/run/key"}
		},
	} {
		f := healthy(3)
		f.Keys.SharesUnseal = true
		for _, m := range f.Members {
			change(m.Local)
		}

		if got := codes(Evaluate(f)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestForbiddenFileIsNotCalledDamaged(t *testing.T) {
	f := healthy(3)
	f.Members[1].Local.Files = Files{Dir: "/data", Forbidden: "/data/raft", Damage: "permission denied"}

	if got := codes(Evaluate(f)); got != "critical data_permissions" {
		t.Error(got)
	}
}

func TestRecommendedSealNeverReplacesAKey(t *testing.T) {
	step := strings.Split(commands{namespace: "vault", recommended: "vault"}.addAutoSeal(restartClearance{}), "\n")[1]
	for get, want := range map[string]string{
		"true":     `patch secret vault-recovery -n vault -p {"stringData":{"UNSEAL_KEY":"new"}}`,
		"echo old": "",
		"false":    "",
	} {
		stubs := `openssl() { echo new; }; kubectl() { if [ $1 = get ]; then ` + get + `; else echo "$@"; fi; }; `
		out, _ := exec.Command("sh", "-c", stubs+step).CombinedOutput()

		if got := strings.TrimSpace(string(out)); got != want {
			t.Errorf("%s: got %q, want %q", get, got, want)
		}
	}
}

func TestSummaryNamesDependenceOnTransit(t *testing.T) {
	for _, isTransit := range []bool{false, true} {
		f := healthy(3)
		f.Members[1].Local.Seals[0].Transit = isTransit

		if summary := Evaluate(f).Check(Power).Summary; strings.Contains(summary, "transit server") != isTransit {
			t.Errorf("transit is %t, but the summary is %q", isTransit, summary)
		}
	}
}
