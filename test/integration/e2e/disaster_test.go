//go:build integration

package e2e_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const backupPath = "../../../docs/operations/backup.md"

// testDisaster follows the backup page on the production guide's cluster. It then destroys that Kubernetes cluster with
// all nodes and volumes, and restores on a new one from the bucket's credentials and the unseal keys.
func testDisaster(t *testing.T, old *pods) {
	if old.cluster == nil {
		t.Skip("it destroys the cluster")
	}
	s3 := s3test.SeaweedFS(t)
	old.connectBucket(t, s3)
	old.awaitBucket(t)
	old.kubectl(t, "delete", "pod", "writer", "-n", daysSpace, "--ignore-not-found") // so that the bucket can catch up
	backupGuide(t, old, s3, backupPath).follow(t, "Back up to Cloudflare R2", []expectation{
		{prints: []string{loggedIn}},
		{prints: []string{written}},
	})
	old.awaitBackup(t, old.root, "r2")
	secrets, last := writeLastSecrets(t, old)
	old.awaitBackup(t, old.root, "r2") // on_change has to do it: the interval is an hour
	if err := old.cluster.Stop(); err != nil {
		t.Fatal(err)
	}

	p := &pods{version: old.version, images: old.images, shares: old.shares}
	p.useCluster(t, kubetest.NewCluster(t, 3))
	p.importImages(t)
	p.connectBucket(t, s3)
	backupGuide(t, p, s3, backupPath).follow(t, "Restore on Kubernetes", []expectation{
		{prints: []string{`^STATUS: deployed$`, `^Empty servers restore a snapshot from s3://`}},
		{prints: []string{`^Snapshot Source +bucket$`}, sealed: true, before: awaitRestored},
		{prints: []string{`(?s)^Sealed +false$.*^HA Mode +active$(.*^Sealed +false$.*^HA Mode +standby$){2}`}},
	})
	p.restricted(t, secretSpace)
	p.helm(t, "install", "vault-secrets-operator", "./charts/vault-secrets-operator", "-n", "vault-secrets-operator", "--create-namespace", "--wait")
	applyGuideManifests(t, p)
	p.condition(t, secretSpace, secretName, "Valid", 2*time.Minute)
	if got := p.secret(t, secretSpace, "r2-longhorn-secret"); !maps.Equal(got, last) {
		t.Errorf("the restored Secret has %v, want %v", got, last)
	}

	for _, name := range []string{"vault-0", "vault-1", "vault-2"} {
		for path, want := range secrets {
			got, err := p.client(t, name, old.root).KVv2("secret").Get(t.Context(), path)
			if err != nil || got.Data["value"] != want {
				t.Fatalf("%s on %s: %v, %v", path, name, got, err)
			}
		}
	}
	p.root = old.root
	p.vault(t, "vault-2", "kv", "put", "secret/after", "value=1")
	p.awaitBackup(t, p.root, "r2") // the restored cluster continues the backups
	t.Run("Adoption", func(t *testing.T) { testAdoption(t, p, s3) })
}

// writeLastSecrets writes new secrets, and then rotates the guide's.
func writeLastSecrets(t *testing.T, p *pods) (secrets, rotated map[string]string) {
	t.Helper()
	kv := p.client(t, "vault-1", p.root).KVv2("secret")
	secrets = map[string]string{}
	for i := range 20 {
		path := fmt.Sprintf("team/app-%d", i)
		secrets[path] = fmt.Sprintf("value of app %d", i)
		if _, err := kv.Put(t.Context(), path, map[string]any{"value": secrets[path]}); err != nil {
			t.Fatal(err)
		}
	}
	rotated = map[string]string{"AWS_ACCESS_KEY_ID": "LAST_KEY", "AWS_SECRET_ACCESS_KEY": "LAST_SECRET", "AWS_ENDPOINTS": "https://last.example"}
	args := []string{"kv", "put", "secret/longhorn-r2"}
	for key, value := range rotated {
		args = append(args, key+"="+value)
	}
	p.vault(t, "vault-0", args...)
	return secrets, rotated
}

// backupGuide opens a terminal for a page's commands, with s3 in place of R2.
func backupGuide(t *testing.T, p *pods, s3 s3test.Access, path string) *guide {
	g := newGuide(t, p, path, [][2]string{
		{"https://<YOUR_ACCOUNT_ID>.r2.cloudflarestorage.com", bucketEndpoint},
		{"vault operator setup", "vault operator setup -confirm-offsite"}, // bucketEndpoint is a Service that leads outside
		{"aws_s3_bucket=backups", "aws_s3_bucket=" + s3.Bucket},
		{"s3://backups/", "s3://" + s3.Bucket + "/"},
		{"<ACCESS_KEY_ID>", s3.AccessKeyID},
		{"<SECRET_ACCESS_KEY>", s3.SecretAccessKey},
		{"<YOUR_ROOT_TOKEN>", p.root},
	})
	for i, share := range p.shares {
		g.fill = append(g.fill, [2]string{fmt.Sprintf("<UNSEAL_KEY_%d>", i+1), share})
	}
	return g
}

func shellBlocks(t *testing.T, page, section string) []*markdown.Block {
	t.Helper()
	blocks, err := markdown.Parse(readFile(t, page))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(blocks, func(b *markdown.Block) bool { return b.Section != section || !b.IsShell() })
}

// follow types the shell blocks of one section, each with its expectation.
func (g *guide) follow(t *testing.T, section string, expected []expectation) {
	t.Helper()
	blocks := shellBlocks(t, g.path, section)
	if len(blocks) != len(expected) {
		t.Fatalf("%s: the section %q has %d shell blocks, and the test expects %d", g.path, section, len(blocks), len(expected))
	}
	for i, b := range blocks {
		if g.run(t, b, expected[i]); t.Failed() {
			t.FailNow()
		}
	}
}

// awaitRestored waits until all pods run, and the first has the snapshot.
func awaitRestored(t *testing.T, g *guide) {
	poll.Within(t, 3*time.Minute, func() error {
		if out, err := g.pods.inPod(t, "vault", "vault-0", "vault", "status", "-format=json"); !strings.Contains(out, `"initialized": true`) {
			return fmt.Errorf("vault-0 has restored nothing: %v\n%s", err, out)
		}
		return nil
	})
}

// applyGuideManifests applies the production guide's manifests, as Argo CD would from Git.
func applyGuideManifests(t *testing.T, p *pods) {
	t.Helper()
	for _, b := range readGuide(t) {
		if b.Lang == "yaml" && strings.Contains(b.Text, "namespace: "+secretSpace) {
			p.pipe(t, b.Text, "apply", "-f", "-")
		}
	}
}
