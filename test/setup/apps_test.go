package setup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func TestAppsRole(t *testing.T) {
	const role, policy = "auth/kubernetes/role/apps", "sys/policies/acl/strongroom-apps"
	s3 := s3test.New(t)
	p := newPod(t, s3.Access, "1")
	vault := func(want, command string) string {
		t.Helper()
		return strings.TrimSpace(p.vault(t, want, strings.Fields(command)...))
	}
	withFlag := "operator setup -apps-role -timeout=0s -dir=" + p.dir
	const done = "Checking the cluster"

	// Even a first run that fails leaves the rule.
	readOnly := s3.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	p.setup(t, "The set-up is incomplete", "2m")
	readOnly.Release()
	p.setup(t, done, "0s")
	vault("strongroom-apps", "read -field=audience "+role)
	vault("true", "read -field=token_no_default_policy "+role)
	vault(done, withFlag)

	// The operator's tests prove what the example allows.
	want := strings.ReplaceAll(examplePolicy(t), "{{accessor:kubernetes}}", vault("auth_", "read -field=accessor sys/auth/kubernetes"))
	if got := vault("path", "read -field=policy "+policy); got != strings.TrimSpace(want) {
		t.Errorf("the policy differs from the example:\n%s", got)
	}

	vault("", "write "+role+" token_policies=strongroom-apps,more token_period=1h")
	vault("Success", "delete "+policy)
	vault("token_period, token_policies", withFlag)
	vault("more", "read "+role)
	vault("No value", "read "+policy)

	// A deleted rule stays deleted, even in the first hour.
	vault("Success", "delete "+role)
	p.setup(t, "add -apps-role", "0s")
	vault("No value", "read "+policy)

	p.write(t, "other.hcl", `path "other/*" { capabilities = ["read"] }`)
	vault("Success", "policy write strongroom-apps "+filepath.Join(p.dir, "other.hcl"))
	vault("vault policy delete strongroom-apps", withFlag)
	vault("other/*", "read "+policy)
	vault("Success", "delete "+policy)

	vault("Success", "secrets disable secret")
	vault("Success", "secrets enable -path=secret -version=1 kv")
	vault("KV version 2", withFlag)
	vault("No value", "read "+role)

	vault("Success", "kv enable-versioning secret")
	vault(done, withFlag)
	vault("strongroom-apps", "read "+role)

	vault("Success", "auth disable kubernetes")
	vault("earlier auth mount", withFlag)
}

func examplePolicy(t *testing.T) string {
	manifests, err := os.ReadFile("../../examples/apps-role.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var first struct{ Spec struct{ HCL string } }
	if err := yaml.Unmarshal(manifests, &first); err != nil {
		t.Fatal(err)
	}
	return first.Spec.HCL
}
