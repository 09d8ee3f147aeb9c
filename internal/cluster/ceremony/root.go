package ceremony

import (
	"context"
	"encoding/base64"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const generateAgain = "\"vault operator generate-root -init\""

// rootGeneration is a generate-root ceremony in progress.
type rootGeneration struct {
	nonce string
	otp   secret.Bytes // XORed with the token; nil with pgp
	pgp   *seal.PGPKey
	given seal.Ceremony
}

func (g *rootGeneration) zero() {
	g.given.Reset()
	g.otp.Zero()
}

func (g *rootGeneration) status(required int) sys.RootStatus {
	st := sys.RootStatus{Required: required, OTPLength: token.Length}
	if g != nil {
		st.Started, st.Nonce = true, g.nonce
		st.Progress, _ = g.given.Progress()
		if g.pgp != nil {
			st.PGPFingerprint = g.pgp.Fingerprint()
		}
	}
	return st
}

// RootToken generates root tokens. Safe for concurrent use.
type RootToken struct {
	leadership *leadership
	logger     hclog.Logger

	now *rootGeneration // nil: none; guarded by leadership
}

func (t *RootToken) clearCeremony() {
	if t.now != nil {
		t.now.zero()
		t.now = nil
	}
}

// Status returns the generation's progress.
func (t *RootToken) Status() (sys.RootStatus, error) {
	_, c, release, err := t.leadership.holdSeal()
	if err != nil {
		return sys.RootStatus{}, err
	}
	defer release()
	return t.now.status(c.Threshold), nil
}

// Init starts generating a root token. The token will be XORed with otp, or encrypted for pgpKey. With neither,
// Init generates an OTP and returns it in the status.
func (t *RootToken) Init(otp, pgpKey string) (sys.RootStatus, error) {
	_, c, release, err := t.leadership.holdSeal()
	if err != nil {
		return sys.RootStatus{}, err
	}
	defer release()
	g := &rootGeneration{nonce: newNonce(t.leadership.term)}
	made := ""
	switch {
	case t.now != nil:
		return sys.RootStatus{}, engine.Invalidf("root generation already in progress: continue it (\"operator generate-root -status\" shows its nonce), or cancel it first (\"operator generate-root -cancel\")")
	case otp != "" && pgpKey != "":
		return sys.RootStatus{}, engine.Invalidf("set either otp or pgp_key, not both")
	case pgpKey != "":
		key, err := seal.ParsePGPKey(pgpKey)
		if err != nil {
			return sys.RootStatus{}, engine.Invalidf("%v", err)
		}
		g.pgp = &key
	case otp == "":
		made = token.OTP()
		g.otp = secret.Bytes(made)
	case len(otp) != token.Length:
		return sys.RootStatus{}, engine.Invalidf("OTP string is %d characters long, but this server requires %d: generate one with \"operator generate-root -generate-otp\"", len(otp), token.Length)
	default:
		g.otp = secret.Bytes(otp)
	}
	t.now = g
	t.logger.Info("root token generation started", "nonce", g.nonce)
	st := g.status(c.Threshold)
	st.OTP = made
	return st, nil
}

// Cancel drops the generation in progress.
func (t *RootToken) Cancel() error {
	_, _, release, err := t.leadership.holdSeal()
	if err != nil {
		return err
	}
	defer release()
	if g := t.now; g != nil {
		g.zero()
		t.now = nil
		t.logger.Info("root token generation cancelled", "nonce", g.nonce)
	}
	return nil
}

// Update takes ownership of one share. After the last share, the status is complete and contains the encoded token.
func (t *RootToken) Update(ctx context.Context, nonce string, share []byte) (sys.RootStatus, error) {
	m, c, release, err := t.leadership.holdSeal()
	if err != nil {
		return sys.RootStatus{}, err
	}
	defer release()
	g := t.now
	if err := t.leadership.checkNonce("root generation", nonce, g.status(0).Nonce, generateAgain); err != nil {
		return sys.RootStatus{}, err
	}
	held, err := collectShare(&g.given, share, c.Threshold)
	if err != nil || held == nil {
		return g.status(c.Threshold), err
	}
	defer secret.Bytes(held).Zero()
	if _, _, err := verifyClusterKey(ctx, m, held); err != nil {
		return sys.RootStatus{}, err
	}
	root, err := active.IssueRoot(ctx, m.Barrier, "")
	if err != nil {
		return sys.RootStatus{}, err
	}
	defer root.Zero()
	st := g.status(c.Threshold)
	st.Progress, st.Complete = c.Threshold, true
	if st.EncodedToken, err = g.encode(root); err != nil {
		return sys.RootStatus{}, err
	}
	st.EncodedRootToken = st.EncodedToken
	t.now = nil
	g.zero()
	t.logger.Info("a root token was generated", "nonce", g.nonce)
	return st, nil
}

// encode encrypts the token with the OTP or the PGP key.
func (g *rootGeneration) encode(root secret.Bytes) (string, error) {
	if g.pgp != nil {
		box, err := g.pgp.Encrypt(root)
		return base64.StdEncoding.EncodeToString(box), err
	}
	out := make([]byte, len(root))
	for i := range root {
		out[i] = root[i] ^ g.otp[i]
	}
	return base64.RawStdEncoding.EncodeToString(out), nil
}
