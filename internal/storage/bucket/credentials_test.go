package bucket_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

const (
	podToken     = "the-token-of-the-pod"
	sessionToken = "the-session-token"
)

// identityMock is STS, a container agent and the metadata service, on loopback.
type identityMock struct {
	url, tokenFile string
	requests       atomic.Int32
}

func newIdentityMock(t *testing.T, access s3test.Access, lifetime time.Duration) *identityMock {
	m := &identityMock{tokenFile: writeFile(t, podToken)}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.requests.Add(1)
		values := []any{access.AccessKeyID, access.SecretAccessKey, sessionToken, time.Now().Add(lifetime).Format(time.RFC3339)}
		metadata := r.Header.Get("X-Aws-Ec2-Metadata-Token") == "imds"
		switch {
		case r.FormValue("WebIdentityToken") == podToken && r.FormValue("RoleArn") != "arn:other":
			fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
<AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey><SessionToken>%s</SessionToken><Expiration>%s</Expiration>
</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, values...)
		case r.URL.Path == "/container" && r.Header.Get("Authorization") == podToken, metadata && strings.HasSuffix(r.URL.Path, "/role"):
			fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":%q,"Token":%q,"Expiration":%q}`, values...)
		case r.URL.Path == "/latest/api/token":
			w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
			fmt.Fprint(w, "imds")
		case metadata:
			fmt.Fprint(w, "role")
		default:
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, `<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error><Code>AccessDenied</Code><Message>Not authorized: %s</Message></Error></ErrorResponse>`, podToken)
		}
	}))
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

func writeFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// withEnv returns a client without explicit credentials.
func withEnv(t *testing.T, access s3test.Access, envs ...map[string]string) *bucket.Bucket {
	merged := map[string]string{}
	for _, env := range envs {
		maps.Copy(merged, env)
	}
	c := access.Config("")
	c.AccessKeyID, c.SecretAccessKey, c.Getenv = "", "", s3test.Getenv(merged)
	return open(t, c)
}

func TestCredentialSources(t *testing.T) {
	server := s3test.New(t, s3test.Options{SessionToken: sessionToken})
	mock := newIdentityMock(t, server.Access, time.Hour)
	profile := fmt.Sprintf("\ufeff[default]\r\nregion=x\r\n[backup]\r\naws_access_key_id = %s\r\naws_secret_access_key = %s\r\naws_session_token = %s\r\n", server.AccessKeyID, server.SecretAccessKey, sessionToken)
	sources := []struct {
		name string
		env  map[string]string
	}{
		{"the environment", map[string]string{"AWS_ACCESS_KEY_ID": server.AccessKeyID + "\n", "AWS_SECRET_ACCESS_KEY": server.SecretAccessKey + "\n", "AWS_SESSION_TOKEN": sessionToken}},
		{`the profile "backup"`, map[string]string{"AWS_SHARED_CREDENTIALS_FILE": writeFile(t, profile), "AWS_PROFILE": "backup"}},
		{"the pod's web identity", map[string]string{"AWS_WEB_IDENTITY_TOKEN_FILE": mock.tokenFile, "AWS_ROLE_ARN": "arn:role", "AWS_ENDPOINT_URL_STS": mock.url}},
		{"the pod's or container's identity", map[string]string{"AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url + "/container", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": mock.tokenFile}},
		{"the EC2 instance's role", map[string]string{"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": mock.url}},
	}
	var envs []map[string]string
	for _, source := range slices.Backward(sources) { // each source takes precedence over those already set
		envs = append(envs, source.env)
		b := withEnv(t, server.Access, envs...)
		_, err := b.Probe(t.Context())
		wantError(t, err, nil, "")
		server.Inject(s3test.Fault{Action: s3test.Refuse, Status: 401, Times: 1})
		wantError(t, b.Delete(t.Context(), "key"), bucket.ErrCredentials, "from "+source.name)
	}
	c := server.Config("")
	c.Getenv = s3test.Getenv(sources[0].env)
	wantError(t, open(t, c).Delete(t.Context(), "key"), bucket.ErrCredentials, "session token from the configuration")
}

func TestCredentialsFileIgnoresCase(t *testing.T) {
	server := s3test.New(t, s3test.Options{SessionToken: sessionToken})
	for _, format := range []string{
		"[default]\nAWS_ACCESS_KEY_ID=%s\nAWS_SECRET_ACCESS_KEY=%s\nAWS_SESSION_TOKEN=%s\n",
		"[profile default]\rAws_Access_Key_Id=%s\rAws_Secret_Access_Key=%s\rAws_Session_Token=%s\r",
		"# caf\xe9\n[default]\naws_access_key_id=%s\nAWS_ACCESS_KEY_ID=other\naws_secret_access_key=%s\nAWS_SESSION_TOKEN=%s\n",
	} {
		path := writeFile(t, fmt.Sprintf(format, server.AccessKeyID, server.SecretAccessKey, sessionToken))
		b := withEnv(t, server.Access, map[string]string{"AWS_SHARED_CREDENTIALS_FILE": path})
		if err := b.Delete(t.Context(), "key"); err != nil {
			t.Errorf("%q: %v", format, err)
		}
	}
}

func TestNoAnonymousRequest(t *testing.T) {
	server := s3test.New(t)
	mock, node := newIdentityMock(t, server.Access, time.Hour), newIdentityMock(t, server.Access, time.Hour)
	for want, env := range map[string]map[string]string{
		"no credentials found":         {"AWS_EC2_METADATA_DISABLED": "TRUE", "AWS_SHARED_CREDENTIALS_FILE": writeFile(t, "[other]\n")},
		"secret access key is missing": {"AWS_ACCESS_KEY_ID": "id"},
		"has no credentials":           {"AWS_PROFILE": "typo"},
		"incomplete":                   {"AWS_SHARED_CREDENTIALS_FILE": writeFile(t, "[default]\nAWS_SECRET_ACCESS_KEY="+podToken)},
		"unreadable":                   {"AWS_SHARED_CREDENTIALS_FILE": writeFile(t, "[default]\n"+podToken+"\n")},
		"Not authorized: [redacted]":   {"AWS_WEB_IDENTITY_TOKEN_FILE": mock.tokenFile, "AWS_ROLE_ARN": "arn:other", "AWS_ENDPOINT_URL_STS": mock.url},
		"HTTP 403":                     {"AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url + "/container"},
	} {
		_, err := withEnv(t, server.Access, map[string]string{"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": node.url}, env).Probe(t.Context())
		wantError(t, err, bucket.ErrCredentials, want)
		if strings.Contains(fmt.Sprint(err), podToken) || len(server.Requests()) > 0 || node.requests.Load() > 0 {
			t.Errorf("%v, after %d requests to the bucket and %d to the node", err, len(server.Requests()), node.requests.Load())
		}
	}
}

func TestTemporaryCredentialsAreRenewed(t *testing.T) {
	server := s3test.New(t, s3test.Options{SessionToken: sessionToken})
	for lifetime, want := range map[time.Duration]int32{time.Hour: 1, -time.Second: 2} {
		mock := newIdentityMock(t, server.Access, lifetime)
		b := withEnv(t, server.Access, map[string]string{"AWS_CONTAINER_CREDENTIALS_FULL_URI": mock.url + "/container", "AWS_CONTAINER_AUTHORIZATION_TOKEN": podToken})
		for range 2 {
			wantError(t, b.Delete(t.Context(), "key"), nil, "")
		}
		if got := mock.requests.Load(); got != want {
			t.Errorf("with a lifetime of %v, fetched credentials %d times", lifetime, got)
		}
	}
}

// Released builds accepted each of these, which the AWS SDK reads differently or not at all.
func TestUnusualCredentialSources(t *testing.T) {
	server := s3test.New(t, s3test.Options{SessionToken: sessionToken})
	mock := newIdentityMock(t, server.Access, time.Hour)
	key := fmt.Sprintf("  aws_access_key_id = %s\n  aws_secret_access_key = %s\n  aws_session_token = %s\n", server.AccessKeyID, server.SecretAccessKey, sessionToken)
	output := writeFile(t, fmt.Sprintf(`{"AccessKeyId":%q,"SecretAccessKey":%q,"SessionToken":%q}`, server.AccessKeyID, server.SecretAccessKey, sessionToken))
	for name, env := range map[string]map[string]string{
		"byte order mark":    {"AWS_SHARED_CREDENTIALS_FILE": writeFile(t, "\ufeff[default]\n"+key), "AWS_DEFAULT_PROFILE": "other"},
		"no profile prefix":  {"AWS_CONFIG_FILE": writeFile(t, "[backup]\n"+key), "AWS_PROFILE": "backup"},
		"a profile's role":   {"AWS_CONFIG_FILE": writeFile(t, "[default]\nrole_arn = arn:other\nsource_profile = default\n"+key), "AWS_ENDPOINT_URL_STS": mock.url},
		"credential_process": {"AWS_CONFIG_FILE": writeFile(t, "[default]\ncredential_process = cat "+output)},
		"MinIO's STS":        {"AWS_WEB_IDENTITY_TOKEN_FILE": mock.tokenFile, "AWS_ENDPOINT_URL": mock.url, "AWS_REGION": "my_region"},
		"incomplete identities": {"AWS_ROLE_ARN": "arn:role", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": mock.tokenFile,
			"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": mock.url + "/"},
		"an unused, broken profile": {"AWS_ACCESS_KEY": server.AccessKeyID, "AWS_SECRET_KEY": server.SecretAccessKey, "AWS_SESSION_TOKEN": sessionToken,
			"AWS_CONFIG_FILE": writeFile(t, "[default]\naws_access_key_id = half\n")},
	} {
		if err := withEnv(t, server.Access, env).Delete(t.Context(), "key"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestCABundleFromEnv(t *testing.T) {
	server := s3test.New(t, s3test.Options{TLS: true})
	c, err := bucket.FromEnv(bucket.Config{Bucket: server.Bucket, Getenv: s3test.Getenv(server.Env())})
	if err != nil || c.Endpoint != server.Endpoint {
		t.Fatal(c.Endpoint, err)
	}
	_, err = open(t, c).Probe(t.Context())
	wantError(t, err, nil, "")
	_, err = bucket.FromEnv(bucket.Config{Getenv: s3test.Getenv(map[string]string{"AWS_CA_BUNDLE": filepath.Join(t.TempDir(), "missing")})})
	wantError(t, err, os.ErrNotExist, "AWS_CA_BUNDLE")
}
