package policy

import (
	"crypto/sha256"
	"encoding/hex"
)

// Default is the text of the policy "default" as it is first written. Every
// token has that policy unless it was made without; operators may change it.
const Default = `# What any token may do: know, renew and end itself, and use what is its own.

# Its own token.
path "auth/token/lookup-self" {
  capabilities = ["read"]
}
path "auth/token/renew-self" {
  capabilities = ["update"]
}
path "auth/token/revoke-self" {
  capabilities = ["update"]
}

# Its own entity.
path "identity/entity/id/{{identity.entity.id}}" {
  capabilities = ["read"]
}
path "identity/entity/name/{{identity.entity.name}}" {
  capabilities = ["read"]
}

# The passkeys of its own entity.
path "identity/mfa/passkeys" {
  capabilities = ["list", "update"]
}
path "identity/mfa/passkeys/+" {
  capabilities = ["delete"]
}

# What it is allowed to do, for itself and for the web UI.
path "sys/capabilities-self" {
  capabilities = ["update"]
}
path "sys/internal/ui/resultant-acl" {
  capabilities = ["read"]
}

# Signing in to applications: their assignments say who may.
path "identity/oidc/provider/+/authorize" {
  capabilities = ["read", "update"]
}

# Leases whose id it knows.
path "sys/renew" {
  capabilities = ["update"]
}
path "sys/leases/renew" {
  capabilities = ["update"]
}
path "sys/leases/lookup" {
  capabilities = ["update"]
}

# Its private storage, gone when the token ends.
path "cubbyhole/*" {
  capabilities = ["create", "read", "update", "delete", "list"]
}

# Wrapped responses.
path "sys/wrapping/wrap" {
  capabilities = ["update"]
}
path "sys/wrapping/lookup" {
  capabilities = ["update"]
}
path "sys/wrapping/unwrap" {
  capabilities = ["update"]
}

# Hashes and random bytes; they touch no stored data.
path "sys/tools/hash" {
  capabilities = ["update"]
}
path "sys/tools/hash/*" {
  capabilities = ["update"]
}
path "sys/tools/random" {
  capabilities = ["update"]
}
path "sys/tools/random/*" {
  capabilities = ["update"]
}
`

// The SHA-256 of Default as it was in the first release, and before people had passkeys of their own.
const (
	firstDefault  = "53fce821e53fb16b7d23095f363e6f6e63708754579b1246dbb4d6a4f246b1d6"
	formerDefault = "a516d1cc135142c367d99baef2fb0d054e8f2d95dafbb45d67ee7185372875ee"
)

// Current is the text of a stored policy: that of this release where it is the default one of a former release, unchanged.
func Current(name, text string) string {
	if name == "default" {
		switch sum := sha256.Sum256([]byte(text)); hex.EncodeToString(sum[:]) {
		case firstDefault, formerDefault:
			return Default
		}
	}
	return text
}

// ResponseWrapping is the name of the policy that wrapping tokens have, and
// WrappingText its text. It is built in: nobody can change or assign it.
const (
	ResponseWrapping = "response-wrapping"
	WrappingText     = `path "cubbyhole/response" {
  capabilities = ["read"]
}
path "sys/wrapping/unwrap" {
  capabilities = ["update"]
}
`
)

// Wrapping is the policy WrappingText.
func Wrapping() *Policy {
	return &Policy{Name: ResponseWrapping, Rules: []Rule{{Path: "cubbyhole/response", Line: 1, Capabilities: Read}, {Path: "sys/wrapping/unwrap", Line: 4, Capabilities: Update}}}
}
