package sealconfig

import (
	"fmt"
	"os"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/gcpckms"
)

var gcpKMSSeal = sealKind{
	parameters: []parameter{
		{name: "project", env: "GOOGLE_PROJECT"},
		{name: "region", env: "GOOGLE_REGION"},
		{name: "key_ring", env: "VAULT_GCPCKMS_SEAL_KEY_RING"},
		{name: "key_ring", env: "GCPCKMS_WRAPPER_KEY_RING"},
		{name: "crypto_key", env: "GCPCKMS_WRAPPER_CRYPTO_KEY"},
		{name: "crypto_key", env: "VAULT_GCPCKMS_SEAL_CRYPTO_KEY"},
		{name: "credentials", env: "GOOGLE_APPLICATION_CREDENTIALS", shared: true, raw: true},
		{name: "credentials", env: "GOOGLE_CREDENTIALS", raw: true},
		{name: "endpoint"}, {name: "disallow_env_vars"},
	},
	variables: unlessDisallowed,
	open:      openGCPKMS,
	key:       func(p map[string]string) string { return gcpKey(p).WithEnvironment(os.Getenv).KeyName() },
}

// gcpKey returns the settings that name the key, without credentials.
func gcpKey(p map[string]string) gcpckms.Config {
	return gcpckms.Config{
		Project:   p["project"],
		Region:    p["region"],
		KeyRing:   p["key_ring"],
		CryptoKey: p["crypto_key"],
		Endpoint:  p["endpoint"],
	}
}

func openGCPKMS(p map[string]string) (seal.Auto, error) {
	if _, err := sealFlag(p, "disallow_env_vars"); err != nil {
		return nil, err
	}
	credentials, err := pathReference(p["credentials"])
	if err != nil {
		return nil, fmt.Errorf("credentials: %w", err)
	}

	c := gcpKey(p)
	c.Credentials = credentials
	auto, err := gcpckms.New(c.WithEnvironment(os.Getenv))
	if err != nil {
		return nil, err
	}
	return auto, nil
}
