package render

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
)

func TestCommandRunsWhenDiscardedOutputChanges(t *testing.T) {
	null := filepath.Join(t.TempDir(), "null")
	if err := os.Symlink(os.DevNull, null); err != nil {
		t.Fatal(err)
	}
	r, p := &Renderer{logger: hclog.NewNullLogger()}, &templateState{Destination: null}
	for i, step := range []struct {
		content string
		runs    bool
	}{{"\n", false}, {"one", true}, {"one", false}, {"two", true}} {
		p.pending, p.command = &renderResult{content: []byte(step.content)}, &command{}
		if r.write(p); p.command.due != step.runs {
			t.Errorf("rendering %d: the command is due: %v", i, p.command.due)
		}
	}
}
