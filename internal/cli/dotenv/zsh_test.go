//go:build clients

package dotenv

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

func TestZshVariablesRunNothing(t *testing.T) {
	installZsh(t)

	data := map[string]any{}
	for name := range strings.FieldsSeq(runShell(t, "zsh", "print ${(k)parameters}", "")) {
		data[name] = "path[$(:>ran)1]"
	}
	text, _ := Format(data, "")

	// Each line has a subshell, because zsh stops at a read-only variable.
	runShell(t, "zsh", `while read -r line; do (eval "$line"); done <file.env; true`, text)
}

func installZsh(t *testing.T) {
	t.Helper()
	isInstalled := func() bool {
		_, err := exec.LookPath("zsh")
		return err == nil
	}
	if err := apt.Install("zsh", "", isInstalled); err != nil {
		t.Fatal(err)
	}
}
