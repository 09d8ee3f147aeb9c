//go:build charts

package main

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/conda"
)

func TestWorkflows(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), filepath.Join(conda.Require(t, "actionlint=1.7"), "actionlint"))
	cmd.Dir = "../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("actionlint: %v\n%s", err, out)
	}
}

func TestReleaseNeedsBumpAndTag(t *testing.T) {
	term := newSourceTree(t)
	term.run(t, "git init -q; git add .; git commit -qm first; git tag v0.2.0; ! make need-tag")
	term.run(t, "build/bump 0.3.0; git commit -qam bump; ! make need-tag VERSION=0.3.0")
	term.run(t, "git tag v0.3.0; make need-tag")
	term.run(t, "! make need-tag VERSION=0.4.0")
	term.run(t, "echo edit >file; ! make need-tag")
}
