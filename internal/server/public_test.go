package server

import (
	"encoding/json"
	"regexp"
	"testing"
)

// publicPaths are all paths that need no token. docs/reference/threat-model.md says what they reveal: update it with this list.
var publicPaths = []string{
	// The server's state, and what clients ask before they log in.
	`sys/(health|seal-status|seal-backend-status|leader|experiments|replication/(\{kind\}/)?status|internal/ui/(mounts|feature-flags))`,
	// The request has its own proof, or the server has no data yet.
	`sys/(init|unseal|decode-token|wrapping/lookup|storage/import-in-place|storage/raft/(join|bootstrap/(challenge|answer)))`,
	// Such a server also accepts sys/storage/raft/snapshot and snapshot-force. They are not listed, because they need a token ever after.
	`ssh/verify`,
	// Logins and their second factors.
	`auth/(approle|cert|github|jwt|kubernetes|oidc)/login`, `auth/(ldap|userpass)/login/\{username\}`, `auth/(jwt|oidc)/oidc/(auth_url|callback|poll)`,
	`sys/mfa/validate`, `identity/mfa/method/(totp/self-enroll|webauthn/(self-enroll|challenge))`,
	// The OIDC provider.
	`identity/oidc/(provider/\{name\}/)?\.well-known/(openid-configuration|keys)`, `identity/oidc/provider/\{name\}/(authorize|token|userinfo)`,
	// Public keys, certificates and their revocation.
	`ssh/public_key`, `pki/(ca|ca/pem|ca_chain|issuers|issuer/\{issuer_ref\}/(json|der|pem))`, `pki/cert/(ca_chain|crl|delta-crl|\{serial\}(/raw(/pem)?)?)`,
	`pki/(issuer/\{issuer_ref\}/)?(unified-)?crl(/delta)?(/der|/pem)?`, `pki/(unified-)?ocsp(/\{request\})?`,
	// ACME has its own accounts. The other protocols respond that they are not supported.
	`pki/(issuer/\{issuer_ref\}/)?(roles/\{role\}/)?acme/.+`, `pki/(est|scep|cmp|cel)/\{rest\}`,
}

// A route that becomes public by mistake fails this test.
func TestOnlyReviewedPathsNeedNoToken(t *testing.T) {
	var doc struct {
		Paths map[string]struct {
			Public bool `json:"x-vault-unauthenticated"`
		}
	}
	if err := json.Unmarshal(whole(t), &doc); err != nil {
		t.Fatal(err)
	}
	reviewed := map[string]bool{}
	for _, pattern := range publicPaths {
		matcher, found := regexp.MustCompile("^/"+pattern+"/?$"), false
		for path, item := range doc.Paths {
			if item.Public && matcher.MatchString(path) {
				reviewed[path], found = true, true
			}
		}
		if !found {
			t.Errorf("no public path matches %s: remove it from publicPaths", pattern)
		}
	}
	for path, item := range doc.Paths {
		if item.Public && !reviewed[path] {
			t.Errorf("%s needs no token: check what it reveals and costs, then add it to publicPaths", path)
		}
	}
}
