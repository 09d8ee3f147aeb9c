package doctor

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestAcceptedWarningIsShownButNotCounted(t *testing.T) {
	f := healthy(1)
	f.AcceptedWarnings = []string{"too_few_nodes"}

	r := Evaluate(f)
	if r.Status != OK || codes(r) != "" {
		t.Errorf("the report is %s, with %q", r.Status, codes(r))
	}

	if c := r.Check(Nodes); c.Status != Accepted || c.Summary != "" || len(c.Accepted) != 1 {
		t.Errorf("the check must show the warning, and promise nothing: %+v", c)
	}
}

func TestOnlyWarningsCanBeAccepted(t *testing.T) {
	for _, c := range []struct {
		code, want string
		change     func(*Member)
	}{
		{"disk_space", "", func(m *Member) { m.Local.Disks = []Reading{{Status: Warning}} }},
		{"disk_space", "critical disk_space", func(m *Member) { m.Local.Disks = []Reading{{Status: Critical}} }},
		{"disk_space", "unknown disk_space", func(m *Member) { m.Local.Disks = []Reading{{Status: Unknown}} }},
		{"storage_volatile", "critical storage_volatile, warning accepted_warning_invalid", func(m *Member) { m.Local.Volatile = true }},
		{"seal_change_pending", "critical seal_unhealthy", func(m *Member) { m.Local.SealMigration, m.Local.Seals[0].Status = true, Critical }},
		{"data_copy_saved", "critical data_copy_saved", func(m *Member) { m.Local.SavedData = &SavedData{States: []string{"a"}} }},
		{"to_few_nodes", "warning accepted_warning_invalid", func(*Member) {}},
		{"node_sealed", "unknown node_not_checked", func(m *Member) { m.Sealed = true }},
	} {
		f := healthy(5)
		f.AcceptedWarnings = []string{c.code}
		c.change(&f.Members[1])

		if got := codes(Evaluate(f)); got != c.want {
			t.Errorf("with %s accepted, got %q, want %q", c.code, got, c.want)
		}
	}
}

func TestWarningCodesMatchTheRules(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	call := regexp.MustCompile(`\b(?:Warning|[sS]everity|Status), "([a-z]+_[a-z_]+)"`)
	var want []string
	for _, file := range files {
		if file == "accept.go" || strings.HasSuffix(file, "_test.go") {
			continue
		}

		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range call.FindAllSubmatch(source, -1) {
			want = append(want, string(match[1]))
		}
	}

	slices.Sort(want)
	want = slices.Compact(want)
	if !slices.Equal(warningCodes, want) {
		t.Errorf("warningCodes must be %q", want)
	}
}
