//go:build integration

package charts

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

func TestVaultRestore(t *testing.T) {
	const set = "server-statefulset.yaml"
	bucket := []string{"server.restore.url=s3://backups/prod", "server.restore.secretName=r2"}
	fromSecret := func(name string) string {
		return container + ".env[?(@.name=='" + name + "')].valueFrom.secretKeyRef"
	}
	testBehaviours(t, vault, []behaviour{
		{name: "HCL", set: with(bucket, "server.standalone.config=ui = true", "server.restore.at=2026-01-02T03:04:05+01:00", "server.restore.clusterId=ab-12"), file: configFile, want: map[string]string{
			hcl: "ui = true\n\nrestore \"aws-s3\" {\n  at = \"2026-01-02T03:04:05+01:00\"\n  cluster_id = \"ab-12\"\n  nodes = 1\n  url = \"s3://backups/prod\"\n}\ndisable_mlock = true",
		}},
		{name: "JSON", set: with(bucket, "server.ha.enabled=true", "server.ha.replicas=5", `server.ha.config=\{\}`), file: configFile, want: map[string]string{
			hcl: `{"disable_mlock":true,"restore":{"aws-s3":{"nodes":5,"url":"s3://backups/prod"}}}`,
		}},
		{name: "a second block in HCL", set: with(bucket, `server.standalone.config=restore "aws-s3" \{\}`), file: configFile, fails: "has its own restore block"},
		{name: "a second block in JSON", set: with(bucket, `server.standalone.config=\{"restore": \{\}\}`), file: configFile, fails: `has its own "restore"`},
		{name: "a time without a bucket", set: []string{"server.restore.at=2026-01-02T03:04:05Z"}, file: set, fails: "need server.restore.url"},
		{name: "pods that start in order", set: with(with(bucket, raft...), "server.podManagementPolicy=OrderedReady"), file: set, fails: "needs server.podManagementPolicy=Parallel"},
		{name: "one snapshot", set: []string{"server.restore.url=s3://backups/prod/one.snap"}, file: "warnings-configmap.yaml", want: map[string]string{
			".data.warnings": "server.restore.url: names a single snapshot. After the restore, set the URL to the prefix that holds the snapshots. Otherwise the next restore ignores all newer snapshots",
		}},
		statefulSet("the Secret", bucket, map[string]string{
			fromSecret("AWS_SECRET_ACCESS_KEY") + ".name": "r2", fromSecret("AWS_SECRET_ACCESS_KEY") + ".optional": "false", fromSecret("AWS_ENDPOINT_URL") + ".optional": "true",
		}),
		statefulSet("an endpoint in the values", with(bucket, "server.restore.endpoint=https://r2.example"), map[string]string{
			env("AWS_ENDPOINT_URL"): "https://r2.example", fromSecret("AWS_ENDPOINT_URL") + ".name": "",
		}),
		statefulSet("a variable of the user's", with(bucket, "server.extraSecretEnvironmentVars[0].envName=AWS_REGION", "server.extraSecretEnvironmentVars[0].secretName=mine", "server.extraSecretEnvironmentVars[0].secretKey=k"),
			map[string]string{fromSecret("AWS_REGION") + ".name": "mine"}),
		statefulSet("the pod's identity", bucket[:1], map[string]string{fromSecret("AWS_ACCESS_KEY_ID") + ".name": ""}),
	})
}

func TestVaultBackupAlerts(t *testing.T) { testAlerts(t, "testdata/backup-alerts.yaml") }

func TestVaultSealAlerts(t *testing.T) { testAlerts(t, "testdata/seal-alerts.yaml") }

func TestVaultSecretAlerts(t *testing.T) { testAlerts(t, "testdata/secret-alerts.yaml") }

func testAlerts(t *testing.T, series string) {
	vault.testAlerts(t, series, "--set", "serverTelemetry.prometheusRules.enabled=true")
}

// testAlerts renders the chart with args, and evaluates its alerts with Prometheus' promtool on the series in a file.
func (c chart) testAlerts(t *testing.T, series string, args ...string) {
	t.Parallel()
	promtool, err := apt.Unpack("promtool", "promtool", "prometheus") // it has its own package since Debian 13
	if err != nil {
		t.Fatal(err)
	}
	rendered, err := c.template(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	all := objects(t, rendered)
	rules, err := yaml.Marshal(all[slices.IndexFunc(all, func(o object) bool { return o.GetKind() == "PrometheusRule" })].Object["spec"])
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"rules.yaml": string(rules), "test.yaml": read(t, series)} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
