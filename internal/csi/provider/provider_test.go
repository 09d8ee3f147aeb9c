package provider

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"sigs.k8s.io/secrets-store-csi-driver/provider/v1alpha1"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/csi/socket"
	"github.com/strongroom/strongroom/internal/csi/volume"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// testEnv holds a real server and a provider that listens on a socket. The server trusts the tokens that the test signs.
type testEnv struct {
	servers  *cluster.Cluster
	provider *Provider
	driver   v1alpha1.CSIDriverProviderClient
	root     *api.Client
	token    string // value of the volume attribute csi.storage.k8s.io/serviceAccount.tokens
}

func (w *testEnv) write(t testing.TB, path string, body map[string]any) {
	t.Helper()
	if _, err := w.root.Logical().WriteWithContext(t.Context(), path, body); err != nil {
		t.Fatalf("write %s: %v", path, err)
	}
}

func newTestEnv(t testing.TB) *testEnv {
	t.Helper()
	servers := cluster.NewReady(t, 1)
	root, err := servers.Nodes[0].Client(servers.Keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	w := &testEnv{servers: servers, root: root}
	w.write(t, "sys/mounts/secret", map[string]any{"type": "kv", "options": map[string]any{"version": "2"}})
	w.write(t, "sys/mounts/pki", map[string]any{"type": "pki"})
	w.write(t, "pki/root/generate/internal", map[string]any{"common_name": "Test"})
	w.write(t, "pki/roles/web", map[string]any{"allow_any_name": true, "generate_lease": true, "max_ttl": "1h"})
	w.write(t, "sys/policies/acl/app", map[string]any{"policy": `path "secret/data/app" { capabilities = ["read"] }
path "pki/issue/web" { capabilities = ["update"] }`})
	w.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": "one"}})
	w.setUpJWTAuth(t)

	path := filepath.Join(socketdir.New(t), "vault.sock")
	w.driver = connect(t, path)
	logger := hclog.New(&hclog.LoggerOptions{Output: t.Output(), Level: hclog.Debug})
	w.provider = New(Options{
		Defaults: volume.Spec{Server: config.Server{Address: servers.Nodes[0].Addr}, Mount: "auth/jwt"},
		Version:  "1.2.3", MaxVolumes: 10, Logger: logger, Versioner: &Versioner{Logger: logger},
	})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 2)
	go func() { w.provider.Run(ctx); ended <- nil }()
	go func() {
		ended <- socket.Serve(ctx, path, func(s *grpc.Server) { v1alpha1.RegisterCSIDriverProviderServer(s, w.provider) })
	}()
	t.Cleanup(func() {
		cancel()
		for range 2 {
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}
	})
	return w
}

// connect returns a client for the provider's socket, which need not exist yet.
func connect(t testing.TB, path string) v1alpha1.CSIDriverProviderClient {
	t.Helper()
	conn, err := grpc.NewClient("unix://"+path, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return v1alpha1.NewCSIDriverProviderClient(conn)
}

// setUpJWTAuth enables the JWT auth method and creates a role. It also signs a service account token that can log in to the role.
func (w *testEnv) setUpJWTAuth(t testing.TB) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		t.Fatal(err)
	}
	public := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}))
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "sys/auth/jwt", map[string]any{"type": "jwt"})
	w.write(t, "auth/jwt/config", map[string]any{"jwt_validation_pubkeys": public})
	w.write(t, "auth/jwt/role/app", map[string]any{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "vault", "token_policies": "app", "token_ttl": "1h"})
	now := jwt.NewNumericDate(time.Now().Add(-time.Minute))
	token, err := jwt.Signed(signer).Claims(jwt.Claims{Subject: "system:serviceaccount:work:app", Audience: jwt.Audience{"vault"}, IssuedAt: now, NotBefore: now, Expiry: jwt.NewNumericDate(time.Now().Add(time.Hour))}).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	w.token = fmt.Sprintf(`{"vault": {"token": %q, "expirationTimestamp": "2100-01-01T00:00:00Z"}}`, token)
}

// mount sends a mount request as the driver does.
func (w *testEnv) mount(t testing.TB, path string, parameters map[string]string) (map[string]string, map[string]string, error) {
	t.Helper()
	all := map[string]string{
		"csi.storage.k8s.io/pod.name": "app-0", "csi.storage.k8s.io/pod.namespace": "work", "csi.storage.k8s.io/pod.uid": "u",
		"csi.storage.k8s.io/serviceAccount.name": "app", "csi.storage.k8s.io/serviceAccount.tokens": w.token,
		"secretProviderClass": "app", "audience": "vault", "roleName": "app",
	}
	maps.Copy(all, parameters)
	text, err := json.Marshal(all)
	if err != nil {
		t.Fatal(err)
	}
	response, err := w.driver.Mount(t.Context(), &v1alpha1.MountRequest{Attributes: string(text), Secrets: "{}", TargetPath: path, Permission: "420"})
	files, versions := map[string]string{}, map[string]string{}
	for i, f := range response.GetFiles() {
		files[f.GetPath()] = string(f.GetContents())
		versions[response.GetObjectVersion()[i].GetId()] = response.GetObjectVersion()[i].GetVersion()
	}
	return files, versions, err
}

const objects = `
- {objectName: password, secretPath: secret/data/app, secretKey: password}
- {objectName: cert, secretPath: pki/issue/web, secretKey: certificate, method: PUT, secretArgs: {common_name: app.test}}
- {objectName: key, secretPath: pki/issue/web, secretKey: private_key, method: PUT, secretArgs: {common_name: app.test}}
`

// TestProvider calls a provider through its socket, using the Secrets Store CSI Driver's gRPC client.
func TestProvider(t *testing.T) {
	w := newTestEnv(t)
	t.Run("follows", func(t *testing.T) { testFollows(t, w) })
	t.Run("versions", func(t *testing.T) { testVersions(t, w) })
	t.Run("after a restore", func(t *testing.T) { testRestore(t, w) })
	t.Run("refuses", func(t *testing.T) { testRefuses(t, w) })
	t.Run("a token's maximum TTL", func(t *testing.T) { testMaxTTL(t, w) })
}

// The driver gets the secrets that the SecretProviderClass lists, and gets the new values when those secrets change. Leases are
// kept until the pod is deleted.
func testFollows(t *testing.T, w *testEnv) {
	if v, err := w.driver.Version(t.Context(), &v1alpha1.VersionRequest{Version: "v1alpha1"}); err != nil || v.GetRuntimeVersion() != "1.2.3" {
		t.Errorf("version: %v, %v", v, err)
	}
	path := filepath.Join(t.TempDir(), "mount")
	if err := os.Mkdir(path, 0o755); err != nil {
		t.Fatal(err)
	}
	first, versions, err := w.mount(t, path, map[string]string{"objects": objects})
	if err != nil || first["password"] != "one" || !strings.HasPrefix(first["cert"], "-----BEGIN CERTIFICATE") || !strings.Contains(first["key"], "PRIVATE KEY") {
		t.Fatalf("%v, %v", first, err)
	}
	w.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": "two"}})
	second, later, err := w.mount(t, path, map[string]string{"objects": objects})
	if err != nil || second["password"] != "two" || second["cert"] != first["cert"] {
		t.Errorf("after a change: %v, %v", second, err)
	}
	if later["password"] == versions["password"] || later["cert"] != versions["cert"] {
		t.Errorf("versions were %v, and are %v", versions, later)
	}
	leases := func() int {
		t.Helper()
		listed, err := w.root.Logical().ListWithContext(t.Context(), "sys/leases/lookup/pki/issue/web")
		if err != nil {
			t.Fatal(err)
		}
		if listed == nil {
			return 0
		}
		return len(listed.Data["keys"].([]any))
	}
	if n := leases(); n != 1 {
		t.Errorf("there are %d leases, want 1: both objects have one certificate", n)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	w.provider.sweep()
	poll.Until(t, "the revocation of the deleted pod's lease", func() bool { return leases() == 0 })
}

// The objectVersion field is ignored, as in Vault's provider: the pod gets the secret's latest version. Only secretPath can pin a
// version.
func testVersions(t *testing.T, w *testEnv) {
	w.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": "latest"}})
	files, _, err := w.mount(t, t.TempDir(), map[string]string{"objects": `
- {objectName: ignored, secretPath: secret/data/app, secretKey: password, objectVersion: "1"}
- {objectName: pinned, secretPath: "secret/data/app?version=1", secretKey: password}`})
	if err != nil || files["ignored"] != "latest" || files["pinned"] != "one" {
		t.Errorf("%v, %v", files, err)
	}
}

// A rejected request fails immediately, with the reason.
func testRefuses(t *testing.T, w *testEnv) {
	began := time.Now()
	for _, test := range []struct {
		parameters map[string]string
		want       string
	}{
		{map[string]string{"objects": "- {objectName: a, secretPath: secret/data/other, secretKey: k}"}, "role app: secret/data/other: permission denied"},
		{map[string]string{"objects": "- {objectName: a, secretPath: secret/data/app, secretKey: k}"}, `the secret has no key "k": its keys are password`},
		{map[string]string{"objects": "- {objectName: a, secretPath: secret/data/app}", "roleName": "none"}, `role none: login failed: role "none" could not be found`},
		{map[string]string{"objects": "- {objectName: a, secretPath: secret/data/app}", "audience": "x"}, `the driver sends no token for the audience "x"`},
		{map[string]string{"objects": "- {objectName: a, secretPath: pki/issue/web, secretArgs: {common_name: a}}"}, `add "method: PUT"`},
		{map[string]string{"objects": "- {objectName: ../a, secretPath: secret/data/app}"}, "SecretProviderClass app: objects, item 1: objectName: "},
	} {
		files, _, err := w.mount(t, t.TempDir(), test.parameters)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v: got %v, %v, want %q", test.parameters, files, err, test.want)
		}
	}
	if took := time.Since(began); took > mountTimeout {
		t.Errorf("refusals took %v", took)
	}
}

// The first rotation after a restore succeeds, although the snapshot is older than the volume's token.
func testRestore(t *testing.T, w *testEnv) {
	var snapshot bytes.Buffer
	if err := w.root.Sys().RaftSnapshotWithContext(t.Context(), &snapshot); err != nil {
		t.Fatal(err)
	}
	path, parameters := t.TempDir(), map[string]string{"objects": objects}
	if _, _, err := w.mount(t, path, parameters); err != nil {
		t.Fatal(err)
	}
	if err := w.root.Sys().RaftSnapshotRestoreWithContext(t.Context(), &snapshot, false); err != nil {
		t.Fatal(err)
	}
	if _, err := w.servers.Leader(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.write(t, "secret/data/app", map[string]any{"data": map[string]any{"password": "restored"}})
	if files, _, err := w.mount(t, path, parameters); err != nil || files["password"] != "restored" {
		t.Errorf("password = %q, %v", files["password"], err)
	}
}
