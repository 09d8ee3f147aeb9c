//go:build integration

// These tests break real clusters, and wait for "vault operator doctor" to say so.
package doctor_test

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// site is a cluster, with the node and the token that commands use.
type site struct {
	*cluster.Cluster
	t     *testing.T
	node  *cluster.Node
	token string
}

func start(t *testing.T, o cluster.Options) site {
	t.Helper()
	o.Patience = 3
	c := cluster.NewWith(t, o)
	must(t, c.Ready(t.Context()))
	return site{c, t, c.Nodes[0], c.Keys.Root}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s site) on(node int) site {
	s.node = s.Nodes[node]
	return s
}

// run runs a shell script, and returns its output and exit code.
func (s site) run(script string) (string, int) {
	cmd := exec.CommandContext(s.t.Context(), "sh", "-ec", script)
	cmd.Env = append(s.node.Env(), "VAULT_TOKEN="+s.token)
	out, _ := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), cmd.ProcessState.ExitCode()
}

func (s site) sh(script string) string {
	s.t.Helper()
	out, code := s.run(script)
	if code != 0 {
		s.t.Fatalf("%s: exit code %d: %s", script, code, out)
	}
	return out
}

func (s site) client() *api.Client {
	client, err := s.node.Client(s.token)
	must(s.t, err)
	return client
}

// report also checks the exit code, and that every finding has a fix.
func (s site) report() (r doctor.Report) {
	s.t.Helper()
	out, code := s.run("vault operator doctor -format=json")
	exitCodes := map[doctor.Status]int{doctor.Critical: 1, doctor.Warning: 2, doctor.Unknown: 3}
	if err := json.Unmarshal([]byte(out), &r); err != nil || code != exitCodes[r.Status] || strings.Contains(out, `"fix": ""`) {
		s.t.Fatalf("exit code %d, %v: %s", code, err, out)
	}
	return r
}

// finds waits at most a minute for a finding whose message contains text.
func (s site) finds(check string, severity doctor.Status, code, text string) (found doctor.Finding) {
	s.t.Helper()
	poll.Within(s.t, time.Minute, func() error {
		all := s.report().Check(check).Findings
		i := slices.IndexFunc(all, func(f doctor.Finding) bool {
			return f.Severity == severity && f.Code == code && strings.Contains(f.Message, text)
		})
		if i < 0 {
			return fmt.Errorf("want %s %s with %q, got %+v", severity, code, text, all)
		}
		found = all[i]
		return nil
	})
	return found
}

// affects waits until another check's finding gives this check its status.
func (s site) affects(check string, status doctor.Status, cause string) {
	s.t.Helper()
	poll.Within(s.t, time.Minute, func() error {
		if c := s.report().Check(check); c.Status.Rank() < status.Rank() || !slices.Contains(c.Causes, cause) {
			return fmt.Errorf("want %s because of %s, got %+v", status, cause, c)
		}
		return nil
	})
}

// exports waits until the metrics have a line.
func (s site) exports(line string) {
	s.t.Helper()
	client := s.client()
	poll.Until(s.t, line, func() bool {
		resp, err := client.Logical().ReadRawWithData("sys/metrics", map[string][]string{"format": {"prometheus"}})
		must(s.t, err)
		defer resp.Body.Close()
		metrics, _ := io.ReadAll(resp.Body)
		return strings.Contains(string(metrics), line)
	})
}

// passes waits until the checks have no findings, except about the test machine's temporary directory.
func (s site) passes(checks ...string) {
	s.t.Helper()
	poll.Within(s.t, poll.Timeout, func() error {
		r := s.report()
		for _, id := range checks {
			if causes := r.Check(id).Causes; causes != nil {
				return fmt.Errorf("%s is affected by %q", id, causes)
			}
			for _, f := range r.Check(id).Findings {
				if f.Code != "storage_volatile" && f.Code != "seal_file_volatile" && f.Code != "disk_space" {
					return fmt.Errorf("%s: %+v", id, f)
				}
			}
		}
		return nil
	})
}

// backUpTo follows the advice about a missing backup.
func (s site) backUpTo(b s3test.Access, parameters ...string) {
	s.t.Helper()
	fix := s.finds(doctor.Backup, doctor.Critical, "backup_missing", "no off-site backup").Fix
	fix += " " + strings.Join(parameters, " ")
	s.sh(strings.NewReplacer("<ENDPOINT>", b.Endpoint, "<BUCKET>", b.Bucket, "<ACCESS_KEY_ID>", b.AccessKeyID, "<SECRET_ACCESS_KEY>", b.SecretAccessKey).Replace(fix))
}

func writeFile(t *testing.T, name, content string) string {
	path := filepath.Join(t.TempDir(), name)
	must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}
