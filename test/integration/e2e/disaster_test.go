//go:build pods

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

// awaitRestored waits until all pods run, and the first has the snapshot.
func awaitRestored(t *testing.T, g *guide) {
	poll.Within(t, 3*time.Minute, func() error {
		if out, err := g.pods.inPod(t, "vault", "vault-0", "vault", "status", "-format=json"); !strings.Contains(out, `"initialized": true`) {
			return fmt.Errorf("vault-0 has restored nothing: %v\n%s", err, out)
		}
		return nil
	})
}

// testAdoption moves a cluster that followed the production guide to the recommended set-up.
func testAdoption(t *testing.T, p *pods, s3 s3test.Access) {
	g := backupGuide(t, p, s3, installPath)
	g.answerKeyPrompts()
	types := func(text string) { g.does(t, g.substitute(t, &markdown.Block{Text: text})) }
	steps, before := shellBlocks(t, installPath, "Adopt it in an existing cluster"), p.servers(t, "vault")
	types(markdown.Commands(shellBlocks(t, installPath, "Five commands")[0].Text)[1])
	types(steps[0].Text)
	for _, name := range slices.Backward(serverPods) {
		p.replaced(t, "vault", name, before[name].Metadata.UID)
		p.awaitSealed(t, name)
		types(strings.ReplaceAll(steps[1].Text, "<POD>", name))
	}
	g.run(t, steps[2], expectation{prints: []string{noProblems}})
	g.logIn(t)
	p.vault(t, "vault-1", "kv", "patch", "secret/longhorn-r2", "AWS_ACCESS_KEY_ID=adopted")
	p.awaitBucketKey(t, "adopted")
}

// awaitBackup waits until a schedule's bucket has every change.
func (p *pods) awaitBackup(t *testing.T, token, schedule string) {
	t.Helper()
	client := p.client(t, "vault-0", token)
	poll.Within(t, 3*time.Minute, func() error {
		status, err := client.Logical().ReadWithContext(t.Context(), "sys/storage/raft/snapshot-auto/status/"+schedule)
		if err != nil || status == nil {
			return fmt.Errorf("the schedule has no status: %v", err)
		}
		if fmt.Sprint(status.Data["behind_seconds"]) != "0" || status.Data["last_snapshot_url"] == "" {
			return fmt.Errorf("the bucket is behind: %v", status.Data)
		}
		return nil
	})
}
