//go:build charts

package charts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const withAlerts = "serverTelemetry.serviceMonitor.enabled=true,serverTelemetry.prometheusRules.enabled=true"

func TestVaultBackupAlerts(t *testing.T) {
	vault.testAlerts(t, "testdata/backup-alerts.yaml", "--set", withAlerts+",serverTelemetry.prometheusRules.healthAlerts=false")
}

func TestVaultSealAlerts(t *testing.T) {
	vault.testAlerts(t, "testdata/seal-alerts.yaml", "--set", withAlerts)
}

func TestVaultSecretAlerts(t *testing.T) {
	vault.testAlerts(t, "testdata/secret-alerts.yaml", "--set", withAlerts)
}

// timeline maps each series to its values in promtool's notation, one a minute.
type timeline map[string]string

// firing maps a minute to all the alerts that fire from then on, each as NAME/SEVERITY/CODE.
type firing map[int]string

// expectAlerts checks every minute before StrongroomBackupMissing can fire.
func expectAlerts(t *testing.T, values string, input timeline, want firing) {
	t.Helper()
	var test strings.Builder
	test.WriteString("rule_files: [rules.yaml]\ntests:\n- interval: 1m\n  input_series:\n")
	for series, values := range input {
		fmt.Fprintf(&test, "  - {series: %q, values: %q}\n", strings.Replace(series, "{", `{namespace="vault",`, 1), values)
	}
	test.WriteString("  promql_expr_test:\n")
	var alerts []string
	for minute := range 60 {
		if changed, ok := want[minute]; ok {
			alerts = strings.Fields(changed)
		}
		const query = `count by (id) (label_join(ALERTS{alertstate="firing",namespace="vault"}, "id", "/", "alertname", "severity", "code"))`
		fmt.Fprintf(&test, "  - expr: %s\n    eval_time: %dm\n    exp_samples:\n", query, minute)
		for _, alert := range alerts {
			fmt.Fprintf(&test, "    - {labels: '{id=\"Strongroom%s\"}', value: 1}\n", alert)
		}
	}
	vault.runPromtool(t, test.String(), "--set", withAlerts+values)
}

func finding(pod int, check, code, severity string) string {
	return fmt.Sprintf(`vault_doctor_findings{pod="vault-%d",check=%q,code=%q,severity=%q}`, pod, check, code, severity)
}

func TestVaultReportAlerts(t *testing.T) {
	t.Parallel()
	const (
		report, nextReport    = `vault_doctor_status{pod="vault-0"}`, `vault_doctor_status{pod="vault-1"}`
		always, before, after = "1x70", "1x29 stale", "_x32 1x40"
		rules                 = ",serverTelemetry.prometheusRules."
	)
	unsafe := timeline{report: always, finding(0, "backup", "backup_missing", "critical"): always,
		finding(0, "power", "seal_change_pending", "warning"): always, finding(0, "audit", "not_checked", "unknown"): always}
	for name, c := range map[string]struct {
		values string
		input  timeline
		want   firing
	}{
		"a failover and a short failure": {"", timeline{report: before, nextReport: after, finding(1, "power", "seal_unhealthy", "critical"): "_x32 1x6 stale"}, nil},
		"findings outlast a failover": {"", timeline{report: before, nextReport: after,
			finding(0, "backup", "backup_missing", "critical"): before, finding(1, "backup", "backup_missing", "critical"): after,
			finding(0, "power", "seal_unhealthy", "warning"): before, finding(1, "power", "seal_unhealthy", "warning"): after,
		}, firing{14: "Finding/warning/seal_unhealthy"}},
		"a seal alerts once": {"", timeline{report: always, finding(0, "power", "seal_unhealthy", "critical"): before, `vault_seal_healthy{pod="vault-1"}`: "0x29 1x40"},
			firing{15: "SealUnhealthy/critical/", 30: ""}},
		"an expiring secret alerts once": {"", timeline{report: always, finding(0, "resources", "secret_expiring", "warning"): always,
			`vault_kv_stale_secrets{pod="vault-0",reason="expiring"}`: always}, firing{15: "SecretsDue/warning/"}},
		"a bucket in the cluster": {"", timeline{report: always, finding(0, "backup", "backup_missing", "critical"): always,
			`vault_autosnapshots_last_success_age_seconds{pod="vault-0"}`: always}, firing{14: "Finding/critical/backup_missing"}},
		"a finding becomes critical": {"", timeline{report: always, finding(0, "resources", "disk_space", "warning"): always, finding(0, "resources", "disk_space", "critical"): after},
			firing{14: "Finding/warning/disk_space", 32: "Finding/critical/disk_space"}},
		"a dead bucket": {"", timeline{report: always, finding(0, "backup", "backup_failing", "warning"): always,
			finding(0, "backup", "backup_not_rehearsed", "unknown"): before, finding(0, "backup", "backup_stale", "critical"): after,
			`vault_autosnapshots_consecutive_errors{pod="vault-0"}`: always,
		}, firing{15: "BackupFailing/warning/", 46: "BackupFailing/warning/ Finding/critical/backup_stale"}},
		"an emptied bucket": {"", timeline{report: always, finding(0, "backup", "backup_unrestorable", "critical"): always},
			firing{7: "Finding/critical/backup_unrestorable"}},
		"an emptied bucket is refilled": {"", timeline{report: always, finding(0, "backup", "backup_unrestorable", "critical"): "1x1 stale"}, nil},
		"a lost volume": {"", timeline{report: always, `vault_core_unsealed{pod="vault-2"}`: "0x70",
			finding(0, "nodes", "node_unreachable", "critical"): always, finding(0, "power", "node_not_checked", "unknown"): always,
		}, firing{14: "Finding/critical/node_unreachable"}},
		"different data alerts once": {"", timeline{report: always, finding(0, "nodes", "data_mismatch", "critical"): always, `vault_raft_data_mismatch{pod="vault-0"}`: always},
			firing{0: "DataMismatch/critical/"}},
		"a pod joins late":     {"", timeline{report: always, `vault_core_unsealed{pod="vault-2"}`: "0x29 1x40"}, firing{14: "NodeSealed/warning/node_sealed", 30: ""}},
		"only another release": {"", timeline{report: before, `vault_doctor_status{pod="vault-test-0"}`: always}, firing{33: "NoLeader/critical/"}},
		"no report":            {"", timeline{`vault_core_active{pod="vault-0"}`: always}, firing{10: "ReportMissing/warning/"}},
		"only healthAlerts":    {rules + "backupAlerts=false" + rules + "sealAlerts=false", unsafe, firing{14: "Finding/warning/not_checked"}},
		"no healthAlerts":      {rules + "healthAlerts=false", unsafe, nil},
	} {
		t.Run(name, func(t *testing.T) { expectAlerts(t, c.values, c.input, c.want) })
	}
}

// A rule that names a code which the server never reports would be silent.
func TestVaultAlertCodes(t *testing.T) {
	rendered, err := vault.template(t, "--set", withAlerts)
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	files, _ := filepath.Glob("../../../internal/doctor/*.go")
	for _, file := range files {
		if !strings.HasSuffix(file, "_test.go") {
			source.WriteString(read(t, file))
		}
	}
	for _, match := range regexp.MustCompile(`\b(?:code|check)[=!~]+"(.+?)"`).FindAllStringSubmatch(rendered, -1) {
		for name := range strings.SplitSeq(match[1], "|") {
			if !strings.Contains(source.String(), `"`+name+`"`) {
				t.Errorf("the rules name %s, which package doctor does not have", name)
			}
		}
	}
	for _, check := range (doctor.Outage{}).Report(time.Now()).Checks {
		if !regexp.MustCompile(`check=~"[\w|]*\b` + check.ID + `\b`).MatchString(rendered) {
			t.Errorf("no rule covers the check %s", check.ID)
		}
	}
}

// TestVaultAlertsOnRealServers evaluates the rules on what the ServiceMonitor of the internal Service would collect.
func TestVaultAlertsOnRealServers(t *testing.T) {
	bin, err := cluster.BuildServer(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}
	for _, nodes := range []int{1, 3} {
		for _, public := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d nodes, public metrics %t", nodes, public), func(t *testing.T) {
				c := cluster.NewWith(t, cluster.Options{Nodes: nodes, Patience: 3, BinDir: bin,
					Listener: fmt.Sprintf("telemetry { unauthenticated_metrics_access = %t }", public)})
				if err := errors.Join(c.Ready(t.Context()), c.AwaitVoters(t.Context(), nodes)); err != nil {
					t.Fatal(err)
				}
				values, want := "", "Finding/warning/too_few_nodes"
				if nodes > 1 {
					values, want = ","+strings.Join(raft, ","), "NodeSealed/critical/node_sealed"
					c.Nodes[2].Kill()
					if err := c.Nodes[2].Restart(t.Context()); err != nil {
						t.Fatal(err)
					}
				}
				input := scrapeUntil(t, c, values, func(all string) bool {
					settling := regexp.MustCompile(`"(not_checked|node_behind|node_partitioned)"`)
					return strings.Contains(all, filepath.Base(want)) && !settling.MatchString(all)
				})
				want += " Finding/warning/manual_unseal Finding/warning/audit_missing"
				expectAlerts(t, values, input, firing{14: want})

				// Without the report, only the nodes' own gauges are left.
				maps.DeleteFunc(input, func(series, _ string) bool { return strings.HasPrefix(series, "vault_doctor_findings") })
				if nodes == 1 {
					maps.DeleteFunc(input, func(series, _ string) bool { return strings.HasPrefix(series, "vault_doctor_status") })
					expectAlerts(t, values, input, firing{10: "ReportMissing/warning/"})
				} else if public {
					expectAlerts(t, values, input, firing{14: "NodeSealed/warning/node_sealed"})
				}

				// The single server restarts sealed. The cluster loses its quorum.
				c.Nodes[0].Kill()
				if nodes > 1 {
					c.Nodes[2].Kill()
				} else if err := c.Nodes[0].Restart(t.Context()); err != nil {
					t.Fatal(err)
				}
				input = scrapeUntil(t, c, values, func(all string) bool { return !strings.Contains(all, "vault_doctor") && (all != "") == public })
				expectAlerts(t, values, input, firing{3: "NoLeader/critical/"})
			})
		}
	}
}

// scrapeUntil scrapes every node until done accepts the series, and returns them as constants.
func scrapeUntil(t *testing.T, c *cluster.Cluster, values string, done func(all string) bool) (input timeline) {
	t.Helper()
	rendered, err := vault.template(t, "--set", withAlerts+values)
	if err != nil {
		t.Fatal(err)
	}
	all := objects(t, rendered)
	monitor := all[slices.IndexFunc(all, func(o object) bool {
		return o.GetKind() == "ServiceMonitor" && field(t, o, ".spec.selector.matchLabels.vault-internal") == "true"
	})]
	path := field(t, monitor, ".spec.endpoints[0].path") + "?format=" + field(t, monitor, ".spec.endpoints[0].params.format[0]")
	keep := regexp.MustCompile("^(?:" + cmp.Or(field(t, monitor, ".spec.endpoints[0].metricRelabelings[0].regex"), ".*") + ")$")
	line := regexp.MustCompile(`(?m)^(\w+)(?:\{(.*)\})? (\d+)$`)
	ofThisMachine := regexp.MustCompile(`disk_space|storage_volatile|seal_file_volatile`)
	poll.Within(t, time.Minute, func() error {
		input = timeline{}
		for _, n := range c.Nodes {
			for _, m := range line.FindAllStringSubmatch(scrape(t.Context(), n.Addr+path, c.Keys.Root), -1) {
				if keep.MatchString(m[1]) && !ofThisMachine.MatchString(m[2]) {
					input[fmt.Sprintf("%s{pod=%q,%s}", m[1], n.Name, strings.ReplaceAll(m[2], "namespace=", "exported_namespace="))] = m[3] + "x70"
				}
			}
		}
		if series := strings.Join(slices.Sorted(maps.Keys(input)), "\n"); !done(series) {
			return fmt.Errorf("unexpected series:\n%s", series)
		}
		return nil
	})
	return input
}

// scrape returns the response's body, or "" if there is none within the chart's scrapeTimeout.
func scrape(ctx context.Context, url, token string) string {
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := (&http.Client{Timeout: 10 * time.Second}).Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return string(body)
}

// testAlerts renders the chart with args, and evaluates its alerts with Prometheus' promtool on the series in a file.
func (c chart) testAlerts(t *testing.T, series string, args ...string) {
	t.Parallel()
	c.runPromtool(t, read(t, series), args...)
}

func (c chart) runPromtool(t *testing.T, test string, args ...string) {
	t.Helper()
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
	for name, text := range map[string]string{"rules.yaml": string(rules), "test.yaml": test} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", filepath.Join(dir, "test.yaml")).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
