//go:build integration

package e2e_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// TestGitOps runs the commands of examples/gitops on an empty cluster. It is not parallel, because TestPods builds the
// same images.
func TestGitOps(t *testing.T) {
	if os.Getenv(foreignKubeconfig) != "" {
		t.Skip("it needs an empty cluster of its own")
	}
	p := newEmptyPods(t, kubetest.NewCluster)
	p.restricted(t, "longhorn-system")
	blocks, err := markdown.Parse(readFile(t, "../../../examples/gitops/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	var password string // the output of the last block
	for _, b := range blocks {
		if strings.Contains(b.Text, " exec ") {
			t.Fatalf("line %d opens a shell in a pod", b.Line)
		}
		out, err := p.tool(t.Context(), "bash", "-e", "-o", "pipefail", "-c", b.Text).CombinedOutput()
		if err != nil {
			resources, _ := p.command(t.Context(), "get", "vault,pods", "-A", "-o", "wide").CombinedOutput()
			t.Fatalf("line %d: %v\n%s\n%s", b.Line, err, out, resources)
		}
		if strings.Contains(string(out), "operator init") {
			t.Errorf("line %d: the notes ask for an initialization that the servers refuse:\n%s", b.Line, out)
		}
		password = string(out)
	}
	p.awaitBucketKey(t, "YOUR_R2_ACCESS_KEY_ID")

	var login struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	p.callServer(t, "", http.MethodPost, "auth/userpass/login/admin", `{"password": "`+password+`"}`, &login)
	p.callServer(t, login.Auth.Token, http.MethodPost, "auth/kubernetes/role/argocd", `{"policies": "platform"}`, nil)
	poll.Within(t, 3*time.Minute, func() error { // the operator checks once a minute, unless it is asked to
		p.kubectl(t, "annotate", "--overwrite", "vaultauthrole/argocd", "-n", "vault", "secrets.hashicorp.com/sync-now=1")
		var role struct {
			Data struct {
				Policies []string `json:"token_policies"`
			}
		}
		p.callServer(t, login.Auth.Token, http.MethodGet, "auth/kubernetes/role/argocd", "", &role)
		if got := strings.Join(role.Data.Policies, ","); got != "argocd-secrets-reader" {
			return errors.New("the role argocd has the policies " + got)
		}
		return nil
	})

	p.kubectl(t, "patch", "secret", "longhorn-r2", "-n", "vault", "-p", `{"stringData": {"AWS_ACCESS_KEY_ID": "rotated"}}`)
	p.awaitBucketKey(t, "rotated")

	t.Run("restore", func(t *testing.T) { testSelfRestore(t, p, login.Auth.Token) })

	// Deleting everything at once removes the access, and no data.
	p.kubectl(t, "delete", "-f", "examples/gitops/manifests/platform-login.yaml", "-f", "examples/gitops/manifests/access.yaml", "--timeout=2m")
	var policies, secret struct{ Data map[string]any }
	p.callServer(t, login.Auth.Token, "LIST", "sys/policies/acl", "", &policies)
	p.callServer(t, login.Auth.Token, http.MethodGet, "secret/data/longhorn-r2", "", &secret)
	if got, _ := json.Marshal(policies.Data["keys"]); string(got) != `["default","platform","root"]` || secret.Data["data"] == nil {
		t.Errorf("after the deletion, the policies are %s, and the secret is %v", got, secret.Data)
	}
}

// testSelfRestore deletes the servers with their volumes. The same values must then restore them without anybody's help,
// although they also have initialize blocks.
func testSelfRestore(t *testing.T, p *pods, token string) {
	defer func() {
		if t.Failed() { // the operator does not log an unreachable server for each resource
			status, _ := p.command(t.Context(), "get", "vault", "-A", "-o",
				"custom-columns=KIND:.kind,NAME:.metadata.name,STATUS:.status.status,MESSAGE:.status.conditions[*].message").CombinedOutput()
			t.Logf("the operator's resources:\n%s", status)
		}
	}()
	s3 := s3test.SeaweedFS(t)
	p.connectBucket(t, s3)
	p.awaitBucket(t)
	p.callServer(t, token, http.MethodPost, "sys/storage/raft/snapshot-auto/config/r2", fmt.Sprintf(`{"storage_type": "aws-s3", "interval": "1h", "on_change": "1s",
		"aws_s3_endpoint": %q, "aws_s3_bucket": %q, "path_prefix": "gitops", "aws_access_key_id": %q, "aws_secret_access_key": %q}`,
		bucketEndpoint, s3.Bucket, s3.AccessKeyID, s3.SecretAccessKey), nil)
	p.callServer(t, token, http.MethodPost, "secret/data/not-in-git", `{"data": {"value": "kept"}}`, nil)
	p.awaitBackup(t, token, "r2")

	p.helm(t, "uninstall", "vault", "-n", "vault", "--wait")
	p.kubectl(t, "delete", "persistentvolumeclaim", "--all", "-n", "vault", "--timeout=2m")
	p.kubectl(t, "create", "secret", "generic", "vault-backup", "-n", "vault",
		"--from-literal=AWS_ACCESS_KEY_ID="+s3.AccessKeyID, "--from-literal=AWS_SECRET_ACCESS_KEY="+s3.SecretAccessKey)
	p.helm(t, "install", "vault", "./charts/vault", "-n", "vault", "-f", "examples/gitops/values/vault.yaml",
		"--set", "server.restore.url="+s3.URL("gitops")+",server.restore.secretName=vault-backup,server.restore.endpoint="+bucketEndpoint)
	p.kubectl(t, "wait", "statefulset/vault", "-n", "vault", "--for=jsonpath={.status.readyReplicas}=3", "--timeout=4m")
	if got, err := p.client(t, "vault-2", token).KVv2("secret").Get(t.Context(), "not-in-git"); err != nil || got.Data["value"] != "kept" {
		t.Fatalf("after the restore: %v, %v", got, err)
	}
	p.kubectl(t, "patch", "secret", "longhorn-r2", "-n", "vault", "-p", `{"stringData": {"AWS_ACCESS_KEY_ID": "restored"}}`)
	p.awaitBucketKey(t, "restored")
}

func (p *pods) awaitBucketKey(t *testing.T, want string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		var secret struct{ Data map[string][]byte }
		p.object(t, "/api/v1/namespaces/longhorn-system/secrets/r2-longhorn-secret", &secret)
		if got := string(secret.Data["AWS_ACCESS_KEY_ID"]); got != want || len(secret.Data) != 3 {
			return errors.New("the Secret does not have three keys with the ID " + want + ", but the ID " + got)
		}
		return nil
	})
}

// callServer sends a request to the first server's pod.
func (p *pods) callServer(t *testing.T, token, method, path, body string, into any) {
	t.Helper()
	address := "http://" + p.servers(t, "vault")["vault-0"].Status.PodIP + ":8200/v1/"
	request, err := http.NewRequestWithContext(t.Context(), method, address+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Vault-Token", token)
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		text, _ := io.ReadAll(response.Body)
		t.Fatalf("%s %s: %s: %s", method, path, response.Status, text)
	}
	if into != nil {
		if err := json.NewDecoder(response.Body).Decode(into); err != nil {
			t.Fatal(err)
		}
	}
}
