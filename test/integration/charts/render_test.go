//go:build integration

package charts

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
)

// renderer is test/helpers/kube/helmrender: helm's own packages in a process that stays. Most tests here render with it, because a start of helm costs ten times as
// much as what it renders. The golden tests compare both.
type renderer struct {
	sync.Mutex
	ask    *json.Encoder
	answer *json.Decoder
}

// startRenderer starts one, which ends with this process: its input ends then.
func startRenderer(ctx context.Context) (*renderer, error) {
	bin, err := kubetest.BuildRenderer(ctx, os.Stderr)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(bin, "helmrender"))
	cmd.Env = []string{"GOGC=400"} // a quarter less processor time, and 100 MB
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	return &renderer{ask: json.NewEncoder(in), answer: json.NewDecoder(out)}, cmd.Start()
}

// template is helm template with these arguments.
func (r *renderer) template(t *testing.T, args []string) (string, error) {
	t.Helper()
	var result struct{ Stdout, Stderr, Error string }
	r.Lock()
	err := errors.Join(r.ask.Encode(args), r.answer.Decode(&result))
	r.Unlock()
	if err != nil {
		t.Fatalf("helmrender: %v", err)
	}
	if result.Error != "" {
		return result.Stdout, errors.New("helm template " + strings.Join(args, " ") + ": " + result.Error)
	}
	silent(t, result.Stderr, args)
	return result.Stdout, nil
}
