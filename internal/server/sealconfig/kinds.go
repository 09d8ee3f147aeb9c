package sealconfig

import (
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// sealKind describes one type of seal stanza.
type sealKind struct {
	parameters []parameter

	// open creates the seal. It may read files, but opens no connection. It is nil for Shamir.
	open func(params map[string]string) (seal.Auto, error)
	// key identifies the configured key. The result contains no secret, and is the same on every node. With
	// several seals, changing it needs the key holders' approval.
	key func(params map[string]string) string
	// variables filters the environment for a stanza; nil allows every variable. restores is true if the
	// configuration has a restore block, whose bucket reads variables too.
	variables func(params map[string]string, restores bool, getenv func(string) string) func(string) string
	// perNode means that only this node can unwrap what the seal wraps.
	perNode bool
	// strict rejects unknown settings, because a typo would weaken the key's protection.
	strict bool
}

// parameter is a seal setting and its environment variable. A seal's own variable overrides the stanza, as in
// Vault. A shared variable is only a fallback, because a server's VAULT_ADDR usually points at that server
// itself. If a name has several entries, the last own variable wins, or the first shared one.
type parameter struct {
	name, env string
	shared    bool
	raw       bool // open and key get the value as written; otherwise env://NAME and file://PATH are resolved to one line
}

// sealKinds has every type of seal but "peer", which wraps nothing.
var sealKinds = map[string]sealKind{
	seal.Shamir: {},

	"awskms": awsKMSSeal,

	"azurekeyvault": azureKeyVaultSeal,

	"gcpckms": gcpKMSSeal,

	pkcs11Type: pkcs11Seal,

	"static": staticSeal,

	"tpm": tpmSeal,

	"transit": transitSeal,
}

func sealTypes() string {
	return strings.Join(slices.Sorted(maps.Keys(sealKinds)), ", ")
}
