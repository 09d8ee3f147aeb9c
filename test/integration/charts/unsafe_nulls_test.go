//go:build integration

package charts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUnsafeNullsRefused(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		chart     chart
		set, path string
	}{
		{vault, "", "global.tlsDisable"},
		{vault, "server.enabled=false,csi.enabled=true", "global.tlsDisable"},
		{vault, "recommended=true", "server.authDelegator.enabled"},
		{vault, "global.externalVaultAddr=https://vault.example.com", "server.authDelegator.enabled"},
		{vault, "server.dev.enabled=true", "server.dev.devRootToken"},
		{vault, raftValues, "server.serviceAccount.serviceDiscovery.enabled"},
		{vault, "server.service.type=LoadBalancer", "server.service.enabled"},
		{vault, raftValues + ",server.service.active.type=LoadBalancer", "server.service.active.enabled"},
		{vault, "server.tls.enabled=true", "server.tls.source"},
		{vault, "server.extraArgs=-config=/own.hcl", "server.standalone.config"},
		{vault, "recommended=true,server.extraArgs=-config=/own.hcl", "server.ha.raft.config"},
		{operatorChart, "", "hooks.upgradeCRDs.enabled"},
	} {
		_, err := test.chart.template(t, "--set="+test.set, "--set="+test.path+"=null")
		if err == nil || !strings.Contains(helmMessage(err), "grant access: "+test.path+".") {
			t.Errorf("with %q, an empty %s is not refused by name: %v", test.set, test.path, err)
		}
	}
}

func TestNullRefusedBesideAnotherInAnUpgrade(t *testing.T) {
	t.Parallel()
	_, err := vault.template(t, "--is-upgrade", "--set=server.service.type=LoadBalancer,server.service.enabled=null,confirmRevision=null")
	if err == nil || !strings.Contains(helmMessage(err), "server.service.enabled") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestNullsWithoutEffectAccepted(t *testing.T) {
	t.Parallel()
	want := renderValues(t, vault, parseValues(t, "recommended: true"))
	got := renderValues(t, vault, parseValues(t, `
recommended: true
global: {tlsDisable: null}
server: {tls: {source: null}, dev: {devRootToken: null}, ha: {raft: {config: null}}, serviceAccount: {serviceDiscovery: {enabled: null}}}`))
	if line, got, want := firstDifference(got, want); line > 0 {
		t.Errorf("line %d is\n%s\nwant\n%s", line, got, want)
	}
}

func TestNullsRefusedInParentChart(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	if err := os.WriteFile(filepath.Join(parent, "Chart.yaml"), []byte("{apiVersion: v2, name: parent, version: 1.0.0}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(parent, "charts", "vault"), os.DirFS(vault.dir())); err != nil {
		t.Fatal(err)
	}

	withEachHelm(t, func(t *testing.T, h helmBinary) {
		_, err := h.run(t, "template", parent, kubeVersion, "--is-upgrade", "--set=global.tlsDisable=null,vault.server.authDelegator.enabled=null")
		if err == nil {
			t.Fatal("the nulls are accepted")
		}
		for _, path := range []string{"global.tlsDisable", "server.authDelegator.enabled"} {
			if !strings.Contains(helmMessage(err), path) {
				t.Errorf("the error does not name %s: %v", path, err)
			}
		}
	})
}

// With --reuse-values, the defaults of HashiCorp's chart replace values.yaml. The keys that they lack are not nulls.
func TestNullsNotAssumedInReusedValues(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(vault.dir())); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "values.yaml"), []byte(read(t, "testdata/previous/values.yaml")), 0o600); err != nil {
		t.Fatal(err)
	}

	rendered, err := run(t, "template", dir, kubeVersion, "--is-upgrade", "--set=global.skipImageCheck=true,server.tls.enabled=true,server.service.type=NodePort,confirmRevision=1")
	if err != nil {
		t.Fatal(err)
	}
	behaviour{file: "server-service.yaml"}.check(t, objects(t, rendered))
}

// With an empty string, the server generates the token.
func TestDevRootTokenMayBeEmptyString(t *testing.T) {
	testBehaviours(t, vault, []behaviour{{
		name: "no token", set: []string{"server.dev.enabled=true", "server.dev.devRootToken="}, file: "server-statefulset.yaml",
		want: map[string]string{`.spec.template.spec.containers[0].env[?(@.name=="VAULT_DEV_ROOT_TOKEN_ID")].value`: ""},
	}})
}
