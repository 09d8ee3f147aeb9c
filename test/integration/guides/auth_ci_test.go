//go:build clients

package guides_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/build/tgz"
	"github.com/strongroom/strongroom/test/helpers/conda"
)

const (
	ciWorkflowFile = ".github/workflows/deploy.yaml"
	ciRepositoryID = "4711"
	ciSecret       = "the-api-key-of-the-shop"
)

func TestCIWorkflowLints(t *testing.T) {
	lint := exec.CommandContext(t.Context(), filepath.Join(conda.Require(t, "actionlint=1.7"), "actionlint"), "-")
	for _, b := range readPage(t, "guides/ci") {
		if b.Marks[markFile] == ciWorkflowFile {
			lint.Stdin = strings.NewReader(b.Text)
		}
	}

	if output, err := lint.CombinedOutput(); err != nil {
		t.Errorf("actionlint: %v\n%s", err, output)
	}
}

// setUpCI runs the page's workflow after its last block: with GitHub's issuer, and then with Forgejo's.
func setUpCI(t *testing.T, s *session) {
	issuers := http.NewServeMux()
	signAsGitHub := authMockIssuer(t, issuers, "token.actions.githubusercontent.com")
	signAsForgejo := authMockIssuer(t, issuers, "git.example.com/api/actions")
	authServeHTTPS(t, s, issuers)

	runner := newCIRunner(t, s)
	runner.hostArchive(t)
	s.fill("<REPOSITORY_ID>", ciRepositoryID)
	s.fill("<API_KEY>", ciSecret)
	s.save(t, "deploy.sh", "#!/bin/sh\necho \"deploying with $API_KEY\"\ntest \"$API_KEY\" = "+ciSecret+"\n")
	s.run(t, "chmod +x deploy.sh")

	authCheckAfterPage(t, s, "cat "+ciWorkflowFile, func(workflow string) {
		runner.loadJob(t, workflow)
		runner.checkPushDeploys(t, signAsGitHub)
		runner.checkOthersRefused(t, signAsGitHub)

		setting := regexp.MustCompile(`oidc_discovery_url=\S+/api/actions`).FindString(readFile(t, manualDir+"/guides/ci.md"))
		basicExpect(t, s, "vault write auth/jwt/config "+setting, "Success!…")
		runner.checkPushDeploys(t, signAsForgejo)
	})
}

type ciJob struct {
	Permissions, Env map[string]string
	Steps            []struct{ Run string }
}

// ciRunner mocks a runner and its token service. Its jobs lack the reader's binary and token, and do not trust the server's CA.
type ciRunner struct {
	session *session
	job     ciJob
	dir     string
	url     string
	mux     *http.ServeMux
}

func newCIRunner(t *testing.T, s *session) *ciRunner {
	mux := http.NewServeMux()
	service := httptest.NewTLSServer(mux)
	t.Cleanup(service.Close)

	dir := t.TempDir()
	writeFile(t, dir+"/ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: service.Certificate().Raw})))
	return &ciRunner{session: s, dir: dir, url: service.URL, mux: mux}
}

// hostArchive serves an archive with the layout of make package. Compressing the binary is slow, so a script runs it.
func (r *ciRunner) hostArchive(t *testing.T) {
	script := fmt.Appendf(nil, "#!/bin/sh\nexec '%s/vault' \"$@\"\n", r.session.server.BinDir)
	archive, err := tgz.Pack([]tgz.File{{Name: "strongroom-1.0.0-linux-amd64/strongroom", Mode: 0o755, Content: script}}, time.Unix(1e9, 0))
	check(t, err)

	r.mux.HandleFunc("/archive", func(w http.ResponseWriter, _ *http.Request) { w.Write(archive) })
	r.session.fill("<ARCHIVE_URL>", r.url+"/archive")
	r.session.fill("<SHA256>", fmt.Sprintf("%x", sha256.Sum256(archive)))
}

func (r *ciRunner) loadJob(t *testing.T, text string) {
	var workflow struct{ Jobs map[string]ciJob }
	check(t, yaml.Unmarshal([]byte(text), &workflow))
	r.job = workflow.Jobs["deploy"]
}

func (r *ciRunner) checkPushDeploys(t *testing.T, sign signClaims) {
	log, err := r.runJob(t, sign, nil)
	if err != nil || !strings.Contains(log, "deploying with") {
		t.Fatalf("a push to main did not deploy: %v\n%s", err, log)
	}

	if leak := regexp.MustCompile(`hvs\.\S{20}|eyJ\S{40}|` + ciSecret).FindString(log); leak != "" {
		t.Errorf("the job's log has the secret %s:\n%s", leak, log)
	}
	basicExpect(t, r.session, "vault list sys/leases/lookup/auth/jwt/login", "No value found…")
}

func (r *ciRunner) checkOthersRefused(t *testing.T, sign signClaims) {
	for name, changed := range map[string]map[string]any{
		"pull request":        {"event_name": "pull_request", "ref": "refs/pull/1/merge", "sub": "repo:example/shop:pull_request"},
		"pull_request_target": {"event_name": "pull_request_target"},
		"workflow_run":        {"event_name": "workflow_run"},
		"issue_comment":       {"event_name": "issue_comment"},
		"another branch":      {"ref": "refs/heads/main-2"},
		"a tag named main":    {"ref": "refs/tags/main"},
		"a fork":              {"repository": "other/shop", "repository_id": "4712"},
		"re-registered name":  {"repository_id": "4713"},
		"another audience":    {"aud": "https://github.com/example"},
	} {
		if log, err := r.runJob(t, sign, changed); err == nil || !strings.Contains(log, "claim") {
			t.Errorf("%s was not refused because of a claim: %v\n%s", name, err, log)
		}
	}
}

// runJob runs the job's scripts until one fails. Its ID token has the claims of a push to main, except for those in changed.
func (r *ciRunner) runJob(t *testing.T, sign signClaims, changed map[string]any) (log string, err error) {
	home, err := os.MkdirTemp(r.dir, "job")
	check(t, err)
	pathFile := home + "/path"
	writeFile(t, pathFile, "")

	env := []string{
		"GITHUB_ACTIONS=true", "GITHUB_PATH=" + pathFile, "HOME=" + home, "TMPDIR=" + home,
		"SSL_CERT_FILE=" + r.dir + "/ca.crt", "CURL_CA_BUNDLE=" + r.dir + "/ca.crt",
	}
	for name, value := range r.job.Env {
		env = append(env, name+"="+strings.ReplaceAll(value, "${{ vars.VAULT_CA }}", readFile(t, r.session.tlsDir+"/tls.crt")))
	}
	if r.job.Permissions["id-token"] == "write" {
		env = append(env, r.serveIDToken(sign, changed)...)
	}

	for _, step := range r.job.Steps {
		shell := exec.CommandContext(context.WithoutCancel(t.Context()), "bash", "-e", "-c", step.Run)
		shell.Dir = r.session.terminal.Dir
		shell.Env = append(env, "PATH="+strings.ReplaceAll(readFile(t, pathFile), "\n", ":")+"/usr/bin:/bin")

		output, err := shell.CombinedOutput()
		log += string(output)
		if err != nil {
			return log, err
		}
	}
	return log, nil
}

// serveIDToken adds one job's token endpoint, and returns the variables that name it.
func (r *ciRunner) serveIDToken(sign signClaims, changed map[string]any) (env []string) {
	path := "/" + rand.Text() + "/idtoken"
	bearer := rand.Text()
	r.mux.HandleFunc("GET "+path, func(w http.ResponseWriter, request *http.Request) {
		if request.Header.Get("Authorization") != "Bearer "+bearer {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}

		claims := map[string]any{
			"aud":           request.FormValue("audience"),
			"sub":           "repo:example/shop:ref:refs/heads/main",
			"repository":    "example/shop",
			"repository_id": ciRepositoryID,
			"ref":           "refs/heads/main",
			"event_name":    "push",
		}
		maps.Copy(claims, changed)
		json.NewEncoder(w).Encode(map[string]string{"value": sign(claims)})
	})
	return []string{"ACTIONS_ID_TOKEN_REQUEST_URL=" + r.url + path + "?api-version=2.0", "ACTIONS_ID_TOKEN_REQUEST_TOKEN=" + bearer}
}
