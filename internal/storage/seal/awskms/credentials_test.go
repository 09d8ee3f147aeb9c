//go:build services

package awskms

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/mototest"
)

const role = "arn:aws:iam::123456789012:role/unseal"

func writeFile(t testing.TB, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(content), 0o700))
	return path
}

func credentialsJSON(accessKey string) string {
	return fmt.Sprintf(`{"Version":1,"Code":"Success","AccessKeyId":%q,"SecretAccessKey":%q,"Token":%q,"Expiration":"2999-01-01T00:00:00Z"}`, accessKey, secretKey, token)
}

// nodeIdentity starts an instance metadata service on loopback, and counts its requests.
// It never responds to a request with one of the dropped methods.
func nodeIdentity(t testing.TB, dropped ...string) *atomic.Int32 {
	requests := new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if slices.Contains(dropped, r.Method) {
			<-r.Context().Done()
			return
		}
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		fmt.Fprint(w, map[string]string{
			"/latest/api/token": "t", "/latest/meta-data/iam/security-credentials/": "node", "/latest/meta-data/iam/security-credentials/node": credentialsJSON("NODE"),
			"/latest/dynamic/instance-identity/document": `{"region":"ap-south-1"}`,
		}[r.URL.Path])
	}))
	t.Cleanup(server.Close)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.URL)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "false")
	return requests
}

// podIdentity sets up EKS Pod Identity, with an agent on loopback.
func podIdentity(t testing.TB, podToken string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "valid" {
			http.Error(w, "no association", http.StatusForbidden)
			return
		}
		fmt.Fprint(w, credentialsJSON("POD"))
	}))
	t.Cleanup(server.Close)
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", server.URL)
	t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", writeFile(t, podToken+"\n"))
}

// webIdentity sets up IRSA.
func (f *fixture) webIdentity(t testing.TB) {
	f.moto.LoadSTS(t)
	t.Setenv("AWS_ENDPOINT_URL_STS", f.URL)
	t.Setenv("AWS_ROLE_ARN", role)
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", writeFile(t, "service-account-token"))
}

// signsAs wraps a key, and checks the calls to STS and the access key that signed the one to KMS.
func (f *fixture) signsAs(c Config, accessKey string, operations ...string) []mototest.Request {
	f.Helper()
	c.KeyID, c.Endpoint = f.keyARN, f.URL
	f.Requests()
	f.wrap(newSeal(f, c))
	seen := f.Requests()
	if len(seen) != len(operations)+2 || !strings.HasPrefix(seen[len(operations)].AccessKey, accessKey) {
		f.Fatalf("want %v and then a call by %s, got %+v", operations, accessKey, seen)
	}
	for i, operation := range operations {
		if seen[i].Operation != operation {
			f.Errorf("want %s, got %+v", operation, seen[i])
		}
	}
	return seen
}

func testCredentialOrder(f *fixture) {
	_, err := newSeal(f, Config{KeyID: f.keyARN, Endpoint: f.URL}).Wrap(f.Context(), f.key)
	wantError(f, err, "refused", "no AWS credentials are configured")

	nodeIdentity(f)
	f.signsAs(Config{}, "NODE")
	podIdentity(f, "valid")
	f.signsAs(Config{}, "POD")
	f.webIdentity(f)
	f.Setenv("AWS_CONFIG_FILE", writeFile(f, "[default]\nregion = us-east-2\n[profile helper]\ncredential_process = cat "+writeFile(f, credentialsJSON("PROCESS"))))
	if seen := f.signsAs(Config{}, "ASIA", "AssumeRoleWithWebIdentity"); !strings.Contains(seen[0].Body, "service-account-token") || seen[1].SessionToken == "" {
		f.Errorf("the token was not exchanged: %+v", seen)
	}
	profiles := "[default]\naws_access_key_id = %s\naws_secret_access_key = s\n[other]\naws_access_key_id = OTHER\naws_secret_access_key = s\n"
	f.Setenv("AWS_SHARED_CREDENTIALS_FILE", writeFile(f, fmt.Sprintf(profiles, "FILE")))
	f.signsAs(Config{}, "FILE")
	f.signsAs(Config{CredentialsFile: writeFile(f, fmt.Sprintf(profiles, "NAMED"))}, "NAMED")
	f.signsAs(Config{Profile: "other"}, "OTHER")
	f.Setenv("AWS_PROFILE", "helper")
	f.signsAs(Config{Profile: "other"}, "PROCESS")
	f.Setenv("AWS_ACCESS_KEY_ID", "VARIABLE")
	f.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	f.signsAs(Config{}, "VARIABLE")
	f.signsAs(Config{IgnoreVariables: true}, "FILE")
	f.signsAs(Config{AccessKey: "STANZA", SecretKey: secret.Bytes(secretKey)}, "STANZA")
	f.signsAs(Config{WebIdentityTokenFile: writeFile(f, "token")}, "ASIA", "AssumeRoleWithWebIdentity")
}

// With a hop limit of 1, a pod gets no IMDSv2 token, but IMDSv1 works.
func testHopLimit(f *fixture) {
	nodeIdentity(f, http.MethodPut)
	f.signsAs(Config{}, "NODE")
}

func testBrokenIdentity(f *fixture) {
	denied := mototest.Respond(403, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>not eyJhbGc.e30.c2ln</Message></Error></ErrorResponse>`)
	f.Inject("AssumeRoleWithWebIdentity", denied)
	f.Inject("AssumeRole", denied)
	for want, breakIt := range map[string]func(*testing.T, *Config){
		"web identity (AccessDenied: not [redacted])": func(t *testing.T, _ *Config) { f.webIdentity(t) },
		"no such file": func(t *testing.T, _ *Config) {
			f.webIdentity(t)
			t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "/missing")
		},
		"AWS_WEB_IDENTITY_TOKEN_FILE is not": func(t *testing.T, _ *Config) { t.Setenv("AWS_ROLE_ARN", role) },
		"nor AWS_ROLE_ARN":                   func(t *testing.T, _ *Config) { t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", "/token") },
		"container's identity":               func(t *testing.T, _ *Config) { podIdentity(t, "revoked") },
		"must be an https URL":               func(t *testing.T, _ *Config) { t.Setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "/token") },
		`"missing" is in neither`:            func(_ *testing.T, c *Config) { c.Profile = "missing" },
		"has no credentials":                 func(_ *testing.T, c *Config) { c.CredentialsFile = "/missing" },
		"role_arn, assumed with the configuration": func(t *testing.T, c *Config) {
			t.Setenv("AWS_ENDPOINT_URL_STS", f.URL)
			c.RoleARN, c.AccessKey, c.SecretKey = role, "STANZA", secret.Bytes(secretKey)
		},
		"credential_process failed": func(t *testing.T, _ *Config) {
			t.Setenv("AWS_CONFIG_FILE", writeFile(t, "[default]\ncredential_process = echo "+secretKey))
		},
	} {
		f.Run(want, func(t *testing.T) {
			node, c := nodeIdentity(t), Config{KeyID: f.keyARN, Endpoint: f.URL}
			breakIt(t, &c)
			_, err := newSeal(t, c).Wrap(t.Context(), f.key)
			if wantError(t, err, "refused", want); node.Load() > 0 {
				t.Error("it asked for the node's identity")
			}
		})
	}
}

func testRole(f *fixture) {
	f.moto.LoadSTS(f)
	f.Setenv("AWS_ENDPOINT_URL_STS", f.URL)
	podIdentity(f, "valid")
	seen := f.signsAs(Config{RoleARN: role, RoleSessionName: "mine"}, "ASIA", "AssumeRole")
	if seen[0].AccessKey != "POD" || !strings.Contains(seen[0].Body, "RoleSessionName=mine") {
		f.Errorf("%+v", seen[0])
	}
}

// The chart sets these variables for a bucket at MinIO or R2.
func testBucketVariables(f *fixture) {
	bucket := f.moto.Proxy(f)
	f.Setenv("AWS_ENDPOINT_URL", bucket.URL)
	f.Setenv("AWS_ACCESS_KEY_ID", "BUCKET")
	f.Setenv("AWS_SECRET_ACCESS_KEY", secretKey)
	f.Setenv("AWS_REGION", "auto")
	f.Setenv("AWS_CA_BUNDLE", "/the/ca/of/the/bucket")
	f.webIdentity(f)
	f.signsAs(Config{}, "ASIA", "AssumeRoleWithWebIdentity")
	f.Setenv("AWS_CA_BUNDLE", "")

	wrap := func(c Config, wantAddress string) {
		f.Helper()
		_, err := newSeal(f, c).Wrap(f.Context(), f.key)
		wantError(f, err, "unreachable", "not dialing "+wantAddress)
	}
	wrap(Config{KeyID: "alias/a"}, "kms.us-east-1.amazonaws.com:443")
	os.Unsetenv("AWS_ENDPOINT_URL_STS")
	wrap(Config{KeyID: f.keyARN}, "sts.eu-west-1.amazonaws.com:443")
	f.Setenv("AWS_CONFIG_FILE", writeFile(f, "[default]\nrole_arn = "+role+"\nweb_identity_token_file = "+writeFile(f, "token")))
	wrap(Config{KeyID: f.keyARN}, "sts.eu-west-1.amazonaws.com:443")
	if seen := bucket.Requests(); len(seen) > 0 {
		f.Errorf("the bucket's server got %+v", seen)
	}
	f.Setenv("AWS_ENDPOINT_URL", "https://s3.eu-west-1.amazonaws.com")
	f.signsAs(Config{}, "BUCKET")

	f.Setenv("AWS_CONFIG_FILE", os.DevNull)
	f.Setenv("AWS_ENDPOINT_URL_STS", f.URL)
	f.signsAs(Config{SharedVariables: true}, "ASIA", "AssumeRoleWithWebIdentity")
	os.Unsetenv("AWS_ROLE_ARN")
	os.Unsetenv("AWS_WEB_IDENTITY_TOKEN_FILE")
	f.signsAs(Config{SharedVariables: true}, "BUCKET")

	f.Setenv("AWS_ENDPOINT_URL", bucket.URL)
	_, err := newSeal(f, Config{KeyID: f.keyARN, Endpoint: f.URL}).Wrap(f.Context(), f.key)
	wantError(f, err, "refused", "AWS_ACCESS_KEY_ID is ignored")
}

func testRegion(f *fixture) {
	signsFor := func(keyID, configured, want string) {
		f.Helper()
		f.seal(keyID, configured).Wrap(f.Context(), f.key)
		if seen := f.Requests(); len(seen) == 0 || seen[0].Region != want {
			f.Errorf("want %s, got %+v", want, seen)
		}
	}
	signsFor("alias/a", "", "us-east-1")
	nodeIdentity(f)
	signsFor("alias/a", "", "ap-south-1")
	f.Setenv("AWS_CONFIG_FILE", writeFile(f, "[default]\nregion = us-east-2\n"))
	signsFor("alias/a", "", "us-east-2")
	f.Setenv("AWS_REGION", "us-west-1")
	signsFor("alias/a", "", "us-west-1")
	signsFor("alias/a", "us-west-2", "us-west-2")
	signsFor(f.keyARN, "", region)
}
