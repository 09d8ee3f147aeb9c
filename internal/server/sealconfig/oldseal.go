package sealconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/strongroom/strongroom/internal/server/pluginconfig"
	"github.com/strongroom/strongroom/internal/settings"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// oldSealToken is the environment variable with the token for the old cluster's transit seal.
const oldSealToken = "VAULT_FROM_SEAL_TOKEN"

// UnwrapOldSeal decrypts root.Sealed with the seal in the configuration of a Vault or OpenBao server, for 'operator import -seal-config'.
// It tries disabled stanzas too: until a seal migration has finished, the data is under the old seal.
// The error is errors.ErrUnsupported if this release lacks that type of seal, and no plugin is configured for it.
func UnwrapOldSeal(ctx context.Context, configPath string, root vaultstorage.WrappedValue) ([]byte, error) {
	if _, ok := sealKinds[root.SealType]; !ok && !hasSealPlugin(configPath, root.SealType) {
		return nil, errors.ErrUnsupported
	}

	return unwrapWithConfig(configPath, root.SealType, func(auto seal.Auto) ([]byte, error) {
		key, err := root.DecryptSealed(ctx, auto)
		if err != nil {
			return key, err
		}
		if !root.Accepts(key) {
			key.Zero()
			return nil, errors.New("the key that the seal returned does not decrypt this data: " +
				"check that the seal stanza names the old cluster's key")
		}
		return key, nil
	})
}

// hasSealPlugin reports whether the configuration at path has a plugin "kms" block for a type of seal.
func hasSealPlugin(path, sealType string) bool {
	d := new(settings.Decoder)
	plugins := new(pluginconfig.Settings)
	known := plugins.Setters(d)
	if err := settings.Load([]string{path}, func(b *settings.Block) error { return d.Decode(b, known) }); err != nil {
		return false
	}

	body, err := plugins.ClaimBlock("kms", sealType)
	return body != nil || err != nil // an error means that there are several blocks
}

// UnwrapUnsealKey decrypts the unseal key of a snapshot with the seal in a server's configuration, for 'snapshot verify -config'.
func UnwrapUnsealKey(ctx context.Context, configPath, sealType string, sealed []byte) ([]byte, error) {
	return unwrapWithConfig(configPath, sealType, func(auto seal.Auto) ([]byte, error) { return auto.Unwrap(ctx, sealed) })
}

// unwrapWithConfig calls unwrap with each configured seal of the given type, until one succeeds.
func unwrapWithConfig(configPath, sealType string, unwrap func(seal.Auto) ([]byte, error)) ([]byte, error) {
	stanzas, err := readOldSeals(configPath, sealType)
	if err != nil {
		return nil, err
	}
	if needsPlugin(sealType) {
		if err := bindPluginsOfFile(configPath, stanzas); err != nil {
			return nil, err
		}
	}

	var errs []error
	for _, s := range stanzas {
		key, err := unwrapWithStanza(s, unwrap)
		if err == nil {
			return key, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", s.at, err))
	}
	return nil, errors.Join(errs...)
}

// readOldSeals returns the seal stanzas of one type, and ignores the rest of the configuration.
func readOldSeals(path, sealType string) (Stanzas, error) {
	var seals Stanzas
	var multiseal, hasRestoreBlock bool
	d := new(settings.Decoder)
	known := settings.Setters{
		"enable_multiseal": settings.Boolean(&multiseal),
		"seal": settings.Labelled(sealType, func(kind string, body *settings.Block) error {
			if kind != sealType {
				return nil
			}
			return seals.Decode(d, kind, body)
		}),
		"restore": func(settings.Field) error {
			hasRestoreBlock = true // it changes which variables apply
			return nil
		},
	}

	if err := settings.Load([]string{path}, func(b *settings.Block) error { return d.Decode(b, known) }); err != nil {
		return nil, err
	}

	if len(seals) == 0 && os.Getenv("VAULT_SEAL_TYPE") != sealType {
		return nil, fmt.Errorf("%s has no seal %q stanza", path, sealType)
	}
	if len(seals) == 0 {
		seals = Stanzas{{Type: sealType, Name: sealType, Params: map[string]string{}, at: settings.Position{File: "environment"}}}
	}

	multisealErr := seals.ApplyMultiseal(d, multiseal)
	environmentErr := seals.ApplyEnvironment(hasRestoreBlock, oldSealVariable)
	if err := errors.Join(multisealErr, environmentErr); err != nil {
		return nil, err
	}

	if sealType == "transit" {
		applyOldTransitVariables(seals)
	}
	return seals, nil
}

// applyOldTransitVariables drops references to the new cluster's variables, and applies oldSealToken instead.
func applyOldTransitVariables(seals Stanzas) {
	for _, s := range seals {
		for _, p := range transitSeal.parameters {
			if p.shared && s.Params[p.name] == "env://"+p.env {
				s.Params[p.name] = ""
			}
		}

		variableOverrides := !s.Disabled && !s.hasTwin(seals)
		if s.Params["token"] == "" || variableOverrides {
			s.Params["token"] = cmp.Or(os.Getenv(oldSealToken), s.Params["token"])
		}
	}
}

// oldSealVariable hides VAULT_ADDR, VAULT_TOKEN and similar. They are for the new cluster, whose token must not reach the transit server.
func oldSealVariable(name string) string {
	isShared := slices.ContainsFunc(transitSeal.parameters, func(p parameter) bool { return p.shared && p.env == name })
	if name == "VAULT_SEAL_TYPE" || isShared {
		return ""
	}
	return os.Getenv(name)
}

func unwrapWithStanza(s Stanza, unwrap func(seal.Auto) ([]byte, error)) ([]byte, error) {
	if s.Type == "transit" {
		if s.Params["token"] == "" {
			return nil, fmt.Errorf("the seal stanza has no token: set %s to a token that can decrypt with the seal's key", oldSealToken)
		}
		for _, name := range []string{"address", "mount_path", "key_name"} {
			if s.Params[name] == "" {
				return nil, fmt.Errorf("the seal stanza has no %s: "+
					"add that setting, and copy its value from the old server's environment variables", name)
			}
		}
	}

	auto, err := openSeal(s)
	if err != nil {
		return nil, err
	}
	if auto == nil {
		return nil, fmt.Errorf("a seal of type %q cannot unwrap the key using only its configuration", s.Type)
	}
	if closer, ok := auto.(io.Closer); ok {
		defer closer.Close()
	}

	return unwrap(auto)
}
