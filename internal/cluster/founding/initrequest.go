package founding

import (
	"encoding/base64"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// InitRequest says how to split a new cluster's unseal key, or its recovery key with an auto seal. A share or
// token that has a PGP key is returned only encrypted.
type InitRequest struct {
	Shares, Threshold                 int
	RecoveryShares, RecoveryThreshold int
	PGPKeys, RecoveryPGPKeys          []string // one per share, or none
	RootTokenPGPKey                   string   // "" for none
	Force                             bool     // create a cluster even beside a peer that has data

	selfInit bool // self-initialization: no root token is created, and the recovery key is discarded
}

// InitResult is returned once and never stored.
type InitResult struct {
	Shares    [][]byte
	Recovery  bool // the response calls Shares recovery keys
	RootToken secret.Bytes

	Auto         bool // the cluster unseals itself
	SharesUnseal bool // Shares unseal it without any other seal
}

// recipients holds the PGP keys that a new cluster's shares and root token are encrypted for.
type recipients struct {
	shares []seal.PGPKey // one per share, or none
	root   *seal.PGPKey  // nil: unencrypted
	nobody bool          // create no root token

	recovery bool // the client asked for recovery keys
}

// parse returns the seal of the new cluster, without its keys, and who gets the shares.
func (r InitRequest) parse(seals *unseal.Seals) (c seal.Config, to recipients, err error) {
	recovery := seals.Type() != seal.Shamir
	isShamir := func(n seal.Named) bool { return n.Type == seal.Shamir }
	if recovery && slices.ContainsFunc(seal.Enabled(seals.Configured), isShamir) {
		r, recovery, err = r.mergeShareParameters()
		if err != nil {
			return c, to, err
		}
	}

	c, err = r.sealConfig(seals.Type())
	if err != nil {
		return c, to, err
	}

	to, err = r.recipients(c)
	to.recovery = recovery
	return c, to, err
}

// shareCounts is always used as a pair: mixing secret_* and recovery_* values would give a threshold that nobody asked for.
type shareCounts struct{ shares, threshold int }

// isSet reports whether the user set the counts. Vault's CLI sends 5 and 3 by default.
func (c shareCounts) isSet() bool { return c != shareCounts{} && c != shareCounts{5, 3} }

// mergeShareParameters moves the secret_* parameters to the recovery_* ones, for a cluster whose one set of shares is both kinds of key.
// recovery reports which kind the client has asked for.
func (r InitRequest) mergeShareParameters() (merged InitRequest, recovery bool, err error) {
	asUnseal := shareCounts{r.Shares, r.Threshold}
	asRecovery := shareCounts{r.RecoveryShares, r.RecoveryThreshold}
	countsConflict := asUnseal.isSet() && asRecovery.isSet() && asUnseal != asRecovery
	keysConflict := len(r.PGPKeys) > 0 && len(r.RecoveryPGPKeys) > 0
	if countsConflict || keysConflict {
		return r, false, engine.Invalidf("when seal \"shamir\" is combined with other seals, the unseal keys are also the recovery keys: " +
			"use only one group of parameters, either (secret_shares, secret_threshold, pgp_keys) or recovery_*")
	}

	counts := asRecovery
	if asUnseal.isSet() || asRecovery == (shareCounts{}) {
		counts = asUnseal
	}

	switch {
	case len(r.RecoveryPGPKeys) > 0:
		recovery = true
	case len(r.PGPKeys) > 0:
		recovery = false
	default:
		recovery = counts == asRecovery
	}

	r.RecoveryShares, r.RecoveryThreshold = counts.shares, counts.threshold
	r.RecoveryPGPKeys = slices.Concat(r.PGPKeys, r.RecoveryPGPKeys)
	r.Shares, r.Threshold = 0, 0
	r.PGPKeys = nil
	return r, recovery, nil
}

func (r InitRequest) recipients(c seal.Config) (to recipients, err error) {
	keys := r.PGPKeys
	inapplicable, name := r.RecoveryPGPKeys, "recovery_pgp_keys"
	if c.Auto() {
		keys = r.RecoveryPGPKeys
		inapplicable, name = r.PGPKeys, "pgp_keys"
	}
	if len(inapplicable) > 0 {
		return to, engine.Invalidf("parameters %s not applicable to seal type %s", name, c.Type)
	}

	to.nobody = r.selfInit
	to.shares, err = seal.ParsePGPKeys(keys, c.Shares)
	if err != nil {
		return to, engine.Invalidf("%v", err)
	}

	if r.RootTokenPGPKey != "" {
		key, err := seal.ParsePGPKey(r.RootTokenPGPKey)
		if err != nil {
			return to, engine.Invalidf("root_token_pgp_key: %v", err)
		}
		to.root = &key
	}
	return to, nil
}

// encrypt encrypts the shares and the root token in res for their recipients.
func (to recipients) encrypt(res *InitResult) (err error) {
	if len(to.shares) > 0 {
		res.Shares, _, err = seal.EncryptShares(res.Shares, to.shares)
		if err != nil {
			return err
		}
	}

	if to.root == nil {
		return nil
	}
	box, err := to.root.Encrypt(res.RootToken)
	res.RootToken = secret.Bytes(base64.StdEncoding.EncodeToString(box))
	return err
}

// sealConfig returns the seal configuration of type kind, without its keys.
func (r InitRequest) sealConfig(kind string) (seal.Config, error) {
	c := seal.Config{Type: kind, Shares: r.Shares, Threshold: r.Threshold}
	inapplicable, names := r.RecoveryShares+r.RecoveryThreshold, "recovery_shares,recovery_threshold"
	if c.Auto() {
		c.Shares, c.Threshold = r.RecoveryShares, r.RecoveryThreshold
		inapplicable, names = r.Shares+r.Threshold, "secret_shares,secret_threshold"
	}
	if inapplicable != 0 {
		return c, engine.Invalidf("parameters %s not applicable to seal type %s", names, kind)
	}

	if err := c.Validate(); err != nil {
		return c, engine.Invalidf("%v", err)
	}
	return c, nil
}
