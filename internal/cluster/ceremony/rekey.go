package ceremony

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const rekeyInitCommand = "\"vault operator rekey -init\""

// RekeyRequest holds the parameters of a new rekey.
type RekeyRequest struct {
	SecretShares        int      `json:"secret_shares"`
	SecretThreshold     int      `json:"secret_threshold"`
	StoredShares        int      `json:"stored_shares"` // ignored: every auto seal stores what it needs
	PGPKeys             []string `json:"pgp_keys"`
	Backup              bool     `json:"backup"`
	RequireVerification bool     `json:"require_verification"`
}

type rekey struct {
	nonce          string
	recovery       bool        // the target is the recovery key
	newConfig      seal.Config // Shares and Threshold of the new key
	pgp            []seal.PGPKey
	fingerprints   []string
	backup, verify bool
	currentShares  seal.Ceremony // the current shares entered so far

	// Set once the current shares are accepted, until verification completes.
	newKey      seal.Key // the new key, not yet in effect
	sealVersion uint64   // version of core/seal that the current shares were checked against
	shareBackup *sys.RekeyBackup
	verifyNonce string
	newShares   seal.Ceremony // the new shares entered so far
}

func (r *rekey) zero() {
	r.currentShares.Reset()
	r.newShares.Reset()
	secret.Bytes(r.newKey).Zero()
}

func (r *rekey) status(required int) sys.RekeyStatus {
	if r == nil {
		return sys.RekeyStatus{Required: required}
	}

	progress, _ := r.currentShares.Progress()
	return sys.RekeyStatus{
		Nonce:                r.nonce,
		Started:              true,
		T:                    r.newConfig.Threshold,
		N:                    r.newConfig.Shares,
		Progress:             progress,
		Required:             required,
		PGPFingerprints:      r.fingerprints,
		Backup:               r.backup,
		VerificationRequired: r.verify,
		VerificationNonce:    r.verifyNonce,
	}
}

// Rekey replaces the unseal or recovery key. It is safe for concurrent use.
type Rekey struct {
	leadership *leadership
	node       Node
	ctx        context.Context // done when the node stops
	logger     hclog.Logger

	pending *rekey // nil: none; guarded by leadership
}

func (k *Rekey) clearCeremony() {
	if k.pending != nil {
		k.pending.zero()
		k.pending = nil
	}
}

// lockCeremonies locks the ceremonies and reads the seal. recovery selects the recovery key instead of the unseal key. If
// Shamir is one of several seals, its shares serve as both.
func (k *Rekey) lockCeremonies(recovery bool) (*member.Member, seal.Config, func(), error) {
	m, c, release, err := k.leadership.holdSeal()
	if err != nil {
		return nil, c, nil, err
	}

	switch {
	case recovery && !c.Auto():
		release()
		return nil, c, nil, engine.Invalidf("recovery rekeying not supported: this cluster has unseal keys and no recovery keys; " +
			"rekey the unseal keys with -target=barrier")
	case !recovery && !c.SharesUnseal():
		release()
		return nil, c, nil, engine.Invalidf("this cluster uses auto-unseal (%s) and has no unseal keys: "+
			"rekey its recovery keys with -target=recovery", c.Type)
	}
	return m, c, release, nil
}

// Status returns the rekey's progress.
func (k *Rekey) Status(recovery bool) (sys.RekeyStatus, error) {
	_, c, release, err := k.lockCeremonies(recovery)
	if err != nil {
		return sys.RekeyStatus{}, err
	}
	defer release()
	return k.pending.status(c.Threshold), nil
}

func (k *Rekey) Init(ctx context.Context, recovery bool, req RekeyRequest) (sys.RekeyStatus, error) {
	m, c, release, err := k.lockCeremonies(recovery)
	if err != nil {
		return sys.RekeyStatus{}, err
	}
	defer release()

	r, err := k.prepareRekey(recovery, req)
	if err != nil {
		return sys.RekeyStatus{}, err
	}
	if err := checkRekey(ctx, m, k.node.ConfiguredSeals()); err != nil {
		return sys.RekeyStatus{}, err
	}

	k.pending = r
	k.logger.Info("rekey started", "nonce", r.nonce, "shares", r.newConfig.Shares, "threshold", r.newConfig.Threshold)
	return r.status(c.Threshold), nil
}

// prepareRekey validates req and returns its rekey. The caller holds the lock.
func (k *Rekey) prepareRekey(recovery bool, req RekeyRequest) (r *rekey, err error) {
	if k.pending != nil {
		return nil, engine.Invalidf("rekey already in progress: continue it (\"operator rekey -status\" shows its nonce), " +
			"or cancel it first (\"operator rekey -cancel\")")
	}

	r = &rekey{
		nonce:     newNonce(k.leadership.term),
		recovery:  recovery,
		newConfig: seal.Config{Shares: req.SecretShares, Threshold: req.SecretThreshold},
		backup:    req.Backup,
		verify:    req.RequireVerification,
	}
	if err := r.newConfig.Validate(); err != nil {
		return nil, engine.Invalidf("%v", err)
	}

	r.pgp, err = seal.ParsePGPKeys(req.PGPKeys, r.newConfig.Shares)
	if err != nil {
		return nil, engine.Invalidf("%v", err)
	}
	if r.backup && len(r.pgp) == 0 {
		return nil, engine.Invalidf("a backup stores only encrypted key shares: " +
			"set pgp_keys with one PGP key per share, or omit the backup parameter")
	}

	for _, key := range r.pgp {
		r.fingerprints = append(r.fingerprints, key.Fingerprint())
	}
	return r, nil
}

// Cancel drops the rekey in progress, whatever its target: Vault's CLI cancels a recovery rekey at the unseal
// key's path. nonce may be empty.
func (k *Rekey) Cancel(nonce string) error {
	_, release, err := k.leadership.lockCeremonies()
	if err != nil {
		return err
	}
	defer release()

	r := k.pending
	if r == nil {
		return nil
	}
	if nonce != "" && nonce != r.nonce {
		return k.leadership.checkNonce("rekey", nonce, r.nonce, rekeyInitCommand)
	}

	r.zero()
	k.pending = nil
	k.logger.Info("rekey cancelled", "nonce", r.nonce)
	return nil
}

// Update takes ownership of one current share. The last share yields a result, and the new key takes effect unless
// it needs verification.
func (k *Rekey) Update(ctx context.Context, recovery bool, nonce string, share []byte) (sys.RekeyStatus, *sys.RekeyResult, error) {
	defer clear(share)

	m, c, release, err := k.lockCeremonies(recovery)
	if err != nil {
		return sys.RekeyStatus{}, nil, err
	}
	defer release()

	r := k.pending
	wantNonce := r.status(0).Nonce // "" if r is nil, which checkNonce refuses
	if err := k.leadership.checkNonce("rekey", nonce, wantNonce, rekeyInitCommand); err != nil {
		return sys.RekeyStatus{}, nil, err
	}
	if r.newKey != nil {
		return sys.RekeyStatus{}, nil, engine.Invalidf("enough current key shares have been entered: "+
			"now enter the new shares with \"operator rekey -verify -nonce=%s\"", r.verifyNonce)
	}

	currentKey, err := collectShare(&r.currentShares, share, c.Threshold)
	if err != nil {
		return r.status(c.Threshold), nil, err
	}
	if currentKey == nil { // more shares are needed
		return r.status(c.Threshold), nil, nil
	}
	defer secret.Bytes(currentKey).Zero()

	_, r.sealVersion, err = verifyClusterKey(ctx, m, currentKey)
	if err != nil {
		return sys.RekeyStatus{}, nil, err
	}

	res, err := k.generateShares(ctx, m, r)
	return r.status(c.Threshold), res, err
}

// generateShares generates the new key and its shares, and commits the key unless it needs verification.
func (k *Rekey) generateShares(ctx context.Context, m *member.Member, r *rekey) (*sys.RekeyResult, error) {
	key, shares, err := seal.Deal(r.newConfig)
	if err != nil {
		return nil, err
	}

	shares, _, err = seal.EncryptShares(shares, r.pgp)
	if err != nil {
		secret.Bytes(key).Zero()
		return nil, engine.Invalidf("%v", err)
	}

	res := &sys.RekeyResult{
		Nonce:                r.nonce,
		Complete:             true,
		PGPFingerprints:      r.fingerprints,
		Backup:               r.backup,
		VerificationRequired: r.verify,
	}
	for _, s := range shares {
		res.Keys = append(res.Keys, hex.EncodeToString(s))
		res.KeysB64 = append(res.KeysB64, base64.StdEncoding.EncodeToString(s))
		clear(s)
	}

	if r.backup {
		r.shareBackup = &sys.RekeyBackup{Nonce: r.nonce, Keys: map[string][]string{}, KeysB64: map[string][]string{}}
		for i, f := range r.fingerprints {
			r.shareBackup.Keys[f] = append(r.shareBackup.Keys[f], res.Keys[i])
			r.shareBackup.KeysB64[f] = append(r.shareBackup.KeysB64[f], res.KeysB64[i])
		}
	}

	r.newKey = key
	if r.verify {
		r.verifyNonce = newNonce(k.leadership.term)
		res.VerificationNonce = r.verifyNonce
		return res, nil
	}

	if err := k.commitKey(ctx, m, r); err != nil {
		return nil, err
	}
	return res, nil
}

// commitKey commits the new key, and drops the ceremony even if that fails. Without verification, the new shares are
// returned only after it succeeds.
func (k *Rekey) commitKey(ctx context.Context, m *member.Member, r *rekey) error {
	marker, err := rewriteKeys(ctx, m, r, k.node.ConfiguredSeals())
	if errors.Is(err, storage.ErrUnknownOutcome) {
		err = resolveUnknownCommit(k.ctx, m, marker, err)
	}

	r.zero()
	k.pending = nil

	switch {
	case errors.Is(err, storage.ErrConflict):
		return engine.Errorf(engine.Unavailable, "nothing was rekeyed, "+
			"because the active node, the seal or the keyring changed before the new keys could be stored. "+
			"The current key shares are still valid. Start again with %s", rekeyInitCommand)
	case errors.Is(err, storage.ErrUnknownOutcome):
		return &engine.Error{Kind: engine.Internal, Err: err, Text: "the active node lost leadership while storing the new keys, " +
			"so the rekey may or may not have taken effect. " +
			"Do not seal or restart any node until you have confirmed that the current key shares " +
			"are still valid. To test the shares, enter them in \"vault operator generate-root\". " +
			"Then cancel that root token generation. To avoid a lockout next time, use \"rekey -init -verify\", " +
			"which returns the new shares before they take effect"}
	case err != nil:
		return err
	}

	if err := m.Barrier.Refresh(ctx); err != nil {
		k.logger.Error("cannot load the new keyring", "error", err)
	}
	k.logger.Info("rekey complete; the new key shares are now valid",
		"nonce", r.nonce, "shares", r.newConfig.Shares, "threshold", r.newConfig.Threshold)
	return nil
}
