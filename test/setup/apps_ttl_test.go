package setup_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const appsRole = "auth/kubernetes/role/apps"

// appsCluster has the role apps as c61b628d created it.
type appsCluster struct {
	*pod
	t *testing.T
}

func newAppsCluster(t *testing.T) appsCluster {
	c := appsCluster{newPod(t, s3test.New(t).Access, "1"), t}
	c.shell(t, strings.Replace(fifth, "-check-kit", "-check-kit -confirm-offsite", 1), "You have confirmed")
	c.expectMaxTTL("14400")
	c.expectFinding(false)

	c.run("", "write "+appsRole+" token_max_ttl=0")
	return c
}

func (c appsCluster) run(want, command string) string {
	c.t.Helper()
	return strings.TrimSpace(c.vault(c.t, want, strings.Fields(command)...))
}

func (c appsCluster) expectMaxTTL(want string) {
	c.t.Helper()
	if got := c.run("", "read -format=json -field=token_max_ttl "+appsRole); got != want {
		c.t.Fatalf("token_max_ttl is %s, want %s", got, want)
	}
}

func (c appsCluster) expectFinding(want bool) {
	c.t.Helper()
	if report := c.run("Can I get back in?", "operator doctor"); strings.Contains(report, doctor.AppsRoleUnlimited) != want {
		c.t.Fatalf("the finding is wanted: %t\n%s", want, report)
	}
}

// paste runs the only line of output that contains command.
func (c appsCluster) paste(output, command string) {
	c.t.Helper()
	if strings.Count(output, command) != 1 {
		c.t.Fatalf("want %q once:\n%s", command, output)
	}

	for line := range strings.Lines(output) {
		if strings.Contains(line, command) {
			c.shell(c.t, `kubectl() { shift 5; "$@"; }; `+strings.TrimPrefix(line, "#|")+"echo exit $?", "exit 0")
		}
	}
}

// serviceAccountToken returns a token of blog/app, and makes the server trust its key.
func (c appsCluster) serviceAccountToken() string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		c.t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		c.t.Fatal(err)
	}
	c.write(c.t, "key.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
	c.run("Success", "write auth/kubernetes/config kubernetes_host=https://127.0.0.1:1 local_token_verification=true "+
		"pem_keys=@"+filepath.Join(c.dir, "key.pem"))

	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(map[string]any{
		"sub":           "system:serviceaccount:blog:app",
		"aud":           "strongroom-apps",
		"exp":           time.Now().Add(time.Hour).Unix(),
		"kubernetes.io": map[string]any{"namespace": "blog", "serviceaccount": map[string]any{"name": "app", "uid": "1"}},
	}).Serialize()
	if err != nil {
		c.t.Fatal(err)
	}
	return token
}

func TestSetupLimitsAnUneditedAppsRole(t *testing.T) {
	t.Parallel()
	c := newAppsCluster(t)
	c.expectFinding(true)

	login := "write -field=token auth/kubernetes/login role=apps jwt=" + c.serviceAccountToken()
	ordinary := c.run("hvs.", login)
	extended := c.run("hvs.", login)
	c.run("767h", "token renew -increment=768h "+extended)

	fix := doctor.Evaluate(doctor.Facts{
		Namespace:           "ns",
		Recommended:         "safe",
		Members:             []doctor.Member{{Active: true}},
		AppsRoleFallbackTTL: 768 * time.Hour,
	}).Check(doctor.Access).Findings[0].Fix
	lastLine := fix[strings.LastIndex(fix, "\n")+1:]
	output := c.shell(t, lastLine, "now has token_max_ttl=4h", "A token of blog/app")
	c.expectMaxTTL("14400")
	c.expectFinding(false)
	c.oneKit(t)

	// The maximum applies to an earlier token's next renewal, but does not shorten a token by itself.
	c.run("3h59m", "token renew -increment=768h "+ordinary)
	c.paste(output, "vault token revoke")
	c.run("Code: 403", "token lookup "+extended)
	c.run("blog", "token lookup "+ordinary)

	c.run("", "write "+appsRole+" token_max_ttl=0")
	c.shell(t, strings.Replace(fifth, "-check-kit", "-check-kit -apps-role", 1), "now has token_max_ttl=4h", "Checking the cluster")
}

func TestSetupLeavesAnEditedAppsRole(t *testing.T) {
	t.Parallel()
	c := newAppsCluster(t)

	c.run("", "write "+appsRole+" token_policies=strongroom-apps,database")
	c.shell(t, fifth, "left alone", "token_policies", doctor.AppsRoleUnlimited)
	c.expectMaxTTL("0")

	c.run("", "write "+appsRole+" token_policies=unrelated")
	c.expectFinding(false)
	if output := c.shell(t, fifth, "Checking the cluster"); strings.Contains(output, "role apps") {
		t.Errorf("setup mentions an unrelated role:\n%s", output)
	}

	for _, limit := range []string{"token_max_ttl", "token_explicit_max_ttl", "token_period"} {
		c.run("", "write "+appsRole+" token_policies=strongroom-apps "+limit+"=72h")
		before := c.run("", "read "+appsRole)
		c.shell(t, fifth, "Checking the cluster")
		if after := c.run("", "read "+appsRole); after != before {
			t.Errorf("setup changed a role with %s:\n%s", limit, after)
		}
		c.expectFinding(false)
		c.run("", "write "+appsRole+" "+limit+"=0")
	}

	c.write(t, "more.hcl", c.run("path", "policy read strongroom-apps")+"\n"+`path "database/creds/app" { capabilities = ["read"] }`)
	c.run("Success", "policy write strongroom-apps "+filepath.Join(c.dir, "more.hcl"))
	c.run("", "write "+appsRole+" token_type=batch token_ttl=0")
	c.expectFinding(true)

	c.run("", "write "+appsRole+" token_type=default token_ttl=8h") // longer than the maximum that the command sets
	output := c.shell(t, fifth, "left alone", "the policy strongroom-apps")
	c.expectMaxTTL("0")

	c.paste(output, "-- "+doctor.LimitAppsRoleCommand)
	c.expectMaxTTL("14400")
	c.expectFinding(false)
}
