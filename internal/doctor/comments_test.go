package doctor

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/observe/health"
)

// In a script, # starts a comment. So the test puts a word in its place, as an interactive zsh sees it.
func TestCommentsAreHarmlessAsWords(t *testing.T) {
	fixes := []string{defuseComments("vault 'a # b'  # it's \"$(vault c)\"; vault d | vault e")}
	for _, namespace := range []string{"", "vault"} {
		for _, nodes := range []int{1, 2, 3} {
			for _, cause := range []func(*Member){
				withDamage, withChangedConfig, withOldRelease,
				func(m *Member) { m.Responds, m.Local = false, nil },
				func(m *Member) { m.Local.DataMissing = true },
				func(m *Member) { m.Local.Volatile = true },
				func(m *Member) { m.Local.Pod = []PodObject{{Kind: "StatefulSet", TemplateChanged: true}} },
				func(m *Member) { m.Fault = &health.Fault{Kind: health.DiskReadOnly, Unwritable: true} },
				func(m *Member) { m.Fault = &health.Fault{Kind: health.DiskStalled, Unwritable: true} },
				func(m *Member) {
					m.Data.Diverged, m.Local.SavedData = true, &SavedData{States: []string{"a"}, IsCurrent: true}
				},
			} {
				f := healthy(nodes)
				f.Namespace = namespace
				cause(&f.Members[nodes-1])
				fixes = append(fixes, allFixes(f))
			}
		}
	}

	run := func(script string) string {
		const standIns = `comment() { return 127; }; sleep() { :; }; grep() { :; }; date() { :; }; mv() { :; }; sudo() { :; }
vault() { echo vault "$@"; }; ssh() { echo ssh "$@"; }; kubectl() { echo kubectl "$@"; }; helm() { echo helm "$@"; }
`
		cmd := exec.Command("/bin/sh", "-c", standIns+regexp.MustCompile(`<([A-Z_]+)>`).ReplaceAllString(script, "$1"))
		cmd.Dir, cmd.Env = t.TempDir(), []string{"PATH=/nonexistent"}
		out, _ := cmd.CombinedOutput()
		return string(out)
	}
	for _, fix := range fixes {
		asWords := regexp.MustCompile(`(?m)(^|  )# `).ReplaceAllString(fix, "${1}comment ")
		if got, want := run(asWords), run(fix); got != want || strings.Contains(fix, "&&\n#") {
			t.Errorf("%s\nran:\n%s\nwant:\n%s", fix, got, want)
		}
	}
}
