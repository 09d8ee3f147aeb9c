package kubernetes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport/mountimporttest"
	"github.com/strongroom/strongroom/internal/kube"
	"github.com/strongroom/strongroom/internal/storage"
)

// A snapshot does not record which cluster Vault's pod ran in.
func TestImportNotesAConfigForThePodsCluster(t *testing.T) {
	env := map[string]string{"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": "1"}
	pod := kube.Pod{CAFile: "/dev/null", Getenv: func(name string) string { return env[name] }}
	for config, want := range map[string]bool{
		`{"kubernetes_host":""}`: true,
		`{"kubernetes_host":"https://127.0.0.1:2","service_account_jwt":"t"}`: false,
	} {
		m := enginetest.New(t, storage.NewMem(), "kubernetes/", func(engine.Env) (engine.Engine, error) { return newBackend(pod), nil }, nil)
		report := mountimporttest.Report(t, m, map[string]string{"config": config})
		if notes := fmt.Sprint(report.Notes); len(report.Lost) > 0 || strings.Contains(notes, "another cluster") != want {
			t.Errorf("%s: lost %v, notes %s", config, report.Lost, notes)
		}
	}
}
