package cloudtest

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"hash/crc32"
	"net/http"
	"strings"
)

const (
	// KeyRing is the resource name of the only key ring, and of its keys up to their short name.
	KeyRing = "projects/my-project/locations/global/keyRings/strongroom/cryptoKeys/"

	googleScope = "https://www.googleapis.com/auth/cloud-platform"
	pool        = "//iam.googleapis.com/projects/123456/locations/global/workloadIdentityPools/k3s/providers/k3s"
	account     = "strongroom@my-project.iam.gserviceaccount.com"
)

func (c *Cloud) accountPEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(c.account)}))
}

// ServiceAccount returns a service account's key file.
func (c *Cloud) ServiceAccount() string {
	b, _ := json.MarshalIndent(object{"type": "service_account", "project_id": "my-project", "private_key_id": "1", "private_key": c.accountPEM(),
		"client_email": account, "token_uri": c.URL + "/token"}, "", "  ")
	return string(b)
}

// Federation returns the credential configuration of workload identity federation.
func (c *Cloud) Federation(impersonate bool) string {
	config := object{"type": "external_account", "audience": pool, "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
		"token_url": c.URL + "/v1/token", "credential_source": object{"file": c.TokenFile}}
	if impersonate {
		config["service_account_impersonation_url"] = c.URL + "/iam/" + account + ":generateAccessToken"
	}
	b, _ := json.Marshal(config)
	return string(b)
}

// googleLogin is the metadata server, the Security Token Service and the IAM Credentials API.
func (c *Cloud) googleLogin(_ http.Header, r *http.Request) (int, any) {
	switch path := r.URL.Path; {
	case c.login == Refuses:
	case path == "/computeMetadata/v1/instance/service-accounts/default/token" && r.Header.Get("Metadata-Flavor") == "Google":
		return 200, object{"access_token": c.issue("metadata", googleScope), "expires_in": 3599, "token_type": "Bearer"}
	case path == "/v1/token" && r.PostFormValue("grant_type") == "urn:ietf:params:oauth:grant-type:token-exchange" &&
		r.PostFormValue("subject_token") == PodToken && r.PostFormValue("audience") == pool:
		return 200, object{"access_token": c.issue("federation", r.PostFormValue("scope")), "expires_in": 3599, "token_type": "Bearer",
			"issued_token_type": "urn:ietf:params:oauth:token-type:access_token"}
	case path == "/iam/"+account+":generateAccessToken" && c.tokens[bearer(r)] == googleScope:
		return 200, object{"accessToken": c.issue("impersonation", googleScope), "expireTime": "2999-01-01T00:00:00Z"}
	}
	return 400, object{"error": "invalid_grant", "error_description": "The credential was rejected."}
}

func googleError(code int, status, message string) (int, any) {
	return code, object{"error": object{"code": code, "status": status, "message": message}}
}

func crc32c(b []byte) string {
	return fmt.Sprint(crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

type kmsRequest struct {
	Plaintext     []byte `json:"plaintext"`
	PlaintextCRC  string `json:"plaintextCrc32c"`
	Ciphertext    []byte `json:"ciphertext"`
	CiphertextCRC string `json:"ciphertextCrc32c"`
	AAD           []byte `json:"additionalAuthenticatedData"`
	AADCRC        string `json:"additionalAuthenticatedDataCrc32c"`
}

// cloudKMS is cryptoKeys.encrypt and cryptoKeys.decrypt. A ciphertext starts with the number of its key version.
func (c *Cloud) cloudKMS(_ http.Header, r *http.Request) (int, any) {
	name, method, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/"), ":")
	versions := c.keys[strings.TrimPrefix(name, KeyRing)]
	jwt := c.claims(bearer(r))
	var in kmsRequest
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	damaged := func(b []byte, crc string) bool { return crc != "" && crc != crc32c(b) }
	switch {
	case c.tokens[bearer(r)] != googleScope && (jwt["iss"] != account || jwt["scope"] != googleScope):
		return googleError(401, "UNAUTHENTICATED", "Request had invalid authentication credentials.")
	case c.fault == Refuses || c.denied == method:
		return googleError(403, "PERMISSION_DENIED", fmt.Sprintf("Permission to %s denied on resource '%s' (or it may not exist).", method, name))
	case versions == nil || c.fault == Deleted || r.Method != http.MethodPost || method != "encrypt" && method != "decrypt":
		return googleError(404, "NOT_FOUND", "CryptoKey "+name+" not found.")
	case decoder.Decode(&in) != nil, len(in.Plaintext)+len(in.Ciphertext) == 0,
		damaged(in.Plaintext, in.PlaintextCRC), damaged(in.Ciphertext, in.CiphertextCRC), damaged(in.AAD, in.AADCRC):
		return googleError(400, "INVALID_ARGUMENT", "The request is invalid.")
	}
	n := len(versions)
	var plaintext []byte
	if method == "decrypt" {
		var err error
		n = int(in.Ciphertext[0])
		if plaintext, err = googleKey(name, n).Open(nil, nil, in.Ciphertext[1:], in.AAD); err != nil || n < 1 || n > len(versions) {
			return googleError(400, "INVALID_ARGUMENT", "Decryption failed: verify that 'name' refers to the correct CryptoKey.")
		}
	}
	versionName := fmt.Sprintf("%s/cryptoKeyVersions/%d", name, n)
	switch {
	case versions[n-1].disabled || c.fault == Disabled:
		return googleError(400, "FAILED_PRECONDITION", versionName+" is not enabled, current state is: DISABLED.")
	case method == "decrypt":
		crc := crc32c(plaintext)
		return 200, object{"plaintext": c.result(plaintext), "plaintextCrc32c": crc, "usedPrimary": n == len(versions), "protectionLevel": "SOFTWARE"}
	}
	ciphertext := googleKey(name, n).Seal([]byte{byte(n)}, nil, in.Plaintext, in.AAD)
	crc := crc32c(ciphertext)
	return 200, object{"name": versionName, "ciphertext": c.result(ciphertext), "ciphertextCrc32c": crc, "protectionLevel": "SOFTWARE",
		"verifiedPlaintextCrc32c": in.PlaintextCRC != "", "verifiedAdditionalAuthenticatedDataCrc32c": in.AADCRC != ""}
}

// googleKey is the same in every run, so that recorded data still opens.
func googleKey(name string, version int) cipher.AEAD {
	key := sha256.Sum256(fmt.Appendf(nil, "%s/%d", name, version))
	block, _ := aes.NewCipher(key[:])
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}
