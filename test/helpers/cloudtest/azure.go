package cloudtest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"
)

// The only application in Microsoft Entra ID. ClientID is also a user-assigned managed identity.
const (
	Tenant       = "7b1e0c52-93aa-4d0e-8f43-0a6f5c2d9e11"
	ClientID     = "c4d8a6f0-25b7-4e39-b1c8-6e0f7a3d5b22"
	ClientSecret = "client-secret-5e9b3d71"

	vaultAudience  = "https://vault.azure.net"
	identityHeader = "header-of-the-machine"
)

// Certificate returns the application's certificate and key in PEM.
func (c *Cloud) Certificate() string {
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &c.account.PublicKey, c.account)
	if err != nil {
		c.t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})) + c.accountPEM()
}

// azureLogin is the client credentials flow of Microsoft Entra ID, and App Service's endpoint for managed identities.
func (c *Cloud) azureLogin(_ http.Header, r *http.Request) (int, any) {
	base, method := "https://"+r.Host+"/"+Tenant, ""
	switch path := strings.TrimPrefix(r.URL.Path, "/"+Tenant); {
	case path == "/v2.0/.well-known/openid-configuration":
		return 200, object{"issuer": base + "/v2.0", "authorization_endpoint": base + "/oauth2/v2.0/authorize", "token_endpoint": base + "/oauth2/v2.0/token"}
	case c.login == Refuses:
	case path == "/msi/token" && r.Header.Get("X-Identity-Header") == identityHeader:
		// The library has one cache for the whole process. A short lifetime keeps this token out of other tests.
		token := c.issue(strings.TrimSpace("managed identity "+r.FormValue("client_id")), strings.TrimSuffix(r.FormValue("resource"), "/"))
		return 200, object{"access_token": token, "expires_on": fmt.Sprint(time.Now().Unix() + 240), "resource": r.FormValue("resource"), "token_type": "Bearer"}
	case path != "/oauth2/v2.0/token" || r.PostFormValue("grant_type") != "client_credentials" || r.PostFormValue("client_id") != ClientID:
	case r.PostFormValue("client_secret") == ClientSecret:
		method = "secret"
	case r.PostFormValue("client_assertion") == PodToken:
		method = "workload identity"
	case c.claims(r.PostFormValue("client_assertion"))["sub"] == ClientID:
		method = "certificate"
	}
	if method == "" {
		return 401, object{"error": "invalid_client", "error_description": "AADSTS7000215: The credential is invalid."}
	}
	audience, _, _ := strings.Cut(r.PostFormValue("scope"), "/.default")
	return 200, object{"access_token": c.issue(method, audience), "expires_in": 3599, "token_type": "Bearer"}
}

func azureError(status int, code, inner, message string) (int, any) {
	e := object{"code": code, "message": message}
	if inner != "" {
		e["innererror"] = object{"code": inner}
	}
	return status, object{"error": e}
}

func (v *version) id() string { return fmt.Sprintf("%.16x", sha256.Sum256(v.rsa.N.Bytes())) }

// keyVault serves POST /keys/NAME[/VERSION]/OPERATION.
func (c *Cloud) keyVault(header http.Header, r *http.Request) (int, any) {
	parts := strings.Split(strings.ToLower(strings.TrimPrefix(path.Clean(r.URL.Path), "/keys/")), "/")
	versions, operation := c.keys[parts[0]], parts[len(parts)-1]
	n := len(versions) - 1
	if len(parts) > 2 {
		n = slices.IndexFunc(versions, func(v *version) bool { return v.id() == parts[1] })
	}
	switch {
	case c.tokens[bearer(r)] != vaultAudience:
		header.Set("WWW-Authenticate", fmt.Sprintf(`Bearer authorization="https://login.microsoftonline.com/%s", resource=%q`, Tenant, vaultAudience))
		return azureError(401, "Unauthorized", "", "AKV10000: Request is missing a Bearer or PoP token.")
	case c.fault == Refuses || c.denied == operation:
		return azureError(403, "Forbidden", "ForbiddenByRbac", "Caller is not authorized to perform action on resource.")
	case r.URL.Query().Get("api-version") == "":
		return azureError(400, "BadParameter", "", "api-version must be specified")
	case n < 0 || c.fault == Deleted:
		return azureError(404, "KeyNotFound", "", "A key with (name/id) "+parts[0]+" was not found in this key vault.")
	case versions[n].disabled || c.fault == Disabled:
		return azureError(403, "Forbidden", "KeyDisabled", "Operation "+operation+" is not allowed on a disabled key.")
	}
	kid := "https://my-vault.vault.azure.net/keys/" + parts[0] + "/" + versions[n].id()
	if r.Method == http.MethodGet { // only Vault asks
		return 200, object{"key": object{"kid": kid, "kty": "RSA"}}
	}
	return c.keyOperation(r, operation, kid, versions[n].rsa)
}

func (c *Cloud) keyOperation(r *http.Request, operation, kid string, key *rsa.PrivateKey) (int, any) {
	var in struct{ Alg, Value, Digest string }
	err := json.NewDecoder(r.Body).Decode(&in)
	value, valueErr := base64.RawURLEncoding.DecodeString(in.Value)
	digest, digestErr := base64.RawURLEncoding.DecodeString(in.Digest)
	pss := &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash}
	var out []byte
	switch call := operation + " " + in.Alg; {
	case err != nil || valueErr != nil || digestErr != nil:
	case call == "wrapkey RSA-OAEP-256":
		out, _ = rsa.EncryptOAEP(sha256.New(), rand.Reader, &key.PublicKey, value, nil)
	case call == "unwrapkey RSA-OAEP-256":
		out, _ = rsa.DecryptOAEP(sha256.New(), nil, key, value, nil)
	case call == "sign PS256":
		out, _ = rsa.SignPSS(rand.Reader, key, crypto.SHA256, value, pss)
	case call == "verify PS256":
		return 200, object{"value": rsa.VerifyPSS(&key.PublicKey, crypto.SHA256, digest, value, pss) == nil}
	}
	if len(out) == 0 {
		return azureError(400, "BadParameter", "", "The parameter is incorrect.")
	}
	return 200, object{"kid": kid, "value": base64.RawURLEncoding.EncodeToString(c.result(out))}
}
