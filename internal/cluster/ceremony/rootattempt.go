package ceremony

import (
	"bytes"
	"encoding/base64"

	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// rootAttempt is a generate-root ceremony in progress.
type rootAttempt struct {
	nonce         string       // only its starter learns it, and callers with a token if the starter had one
	source        string       // of its starter
	otp           secret.Bytes // XORed with the token; nil with pgpKey
	pgpKey        string       // unparsed, so that its size is known
	fingerprint   string
	given         seal.Ceremony
	trustedShares [][]byte // copies of the given shares that came with nonce, and not with publicNonce
}

// newRootAttempt validates otp and pgpKey. With neither, it generates an OTP.
func newRootAttempt(otp, pgpKey string) (a *rootAttempt, generatedOTP string, err error) {
	switch {
	case otp != "" && pgpKey != "":
		return nil, "", engine.Invalidf("set either otp or pgp_key, not both")
	case pgpKey != "":
		key, err := seal.ParsePGPKey(pgpKey)
		if err != nil {
			return nil, "", engine.Invalidf("%v", err)
		}
		return &rootAttempt{pgpKey: pgpKey, fingerprint: key.Fingerprint()}, "", nil
	case otp == "":
		otp = token.OTP()
		return &rootAttempt{otp: secret.Bytes(otp)}, otp, nil
	case len(otp) != token.Length:
		return nil, "", engine.Invalidf("OTP string is %d characters long, but this server requires %d: "+
			"generate one with \"operator generate-root -generate-otp\"", len(otp), token.Length)
	}
	return &rootAttempt{otp: secret.Bytes(otp)}, "", nil
}

func (a *rootAttempt) zero() {
	a.given.Reset()
	a.dropTrusted()
	a.otp.Zero()
}

func (a *rootAttempt) dropTrusted() {
	for _, share := range a.trustedShares {
		clear(share)
	}
	a.trustedShares = nil
}

// publicNonce is the nonce with its last group zeroed. Clients that take the nonce from the status can add shares
// with it, but cannot spoil those that came with the whole nonce.
func (a *rootAttempt) publicNonce() string {
	const zeros = "000000000000"
	return a.nonce[:len(a.nonce)-len(zeros)] + zeros
}

var errPublicShares = engine.Invalidf("the key shares do not open this cluster's seal: at least one is wrong. " +
	"Those entered without the starter's nonce were discarded; " +
	"enter them again with -nonce, or use \"vault operator generate-root -all-keys\"")

// add adds a share, and reports whether verify has accepted the resulting key.
func (a *rootAttempt) add(share []byte, trusted bool, threshold int, verify func(seal.Key) error) (complete bool, err error) {
	sharesBefore, _ := a.given.Progress()
	key, err := collectShare(&a.given, bytes.Clone(share), threshold)
	defer secret.Bytes(key).Zero()
	defer clear(share)

	sharesAfter, _ := a.given.Progress()
	if err != nil && sharesAfter == sharesBefore { // malformed or repeated
		return false, err
	}
	if trusted {
		a.trustedShares = append(a.trustedShares, bytes.Clone(share))
	}
	if sharesAfter > sharesBefore { // more shares are needed
		return false, nil
	}

	// The threshold is reached, so a.given is empty again. err is set if the shares could not be combined.
	if err == nil {
		err = verify(key)
	}
	if err == nil {
		a.dropTrusted()
		return true, nil
	}

	mayBeUntrustedShare := engine.KindOf(err) == engine.Invalid && len(a.trustedShares) < threshold
	if !mayBeUntrustedShare {
		a.dropTrusted()
		return false, err
	}

	// Start again from the trusted shares, so that a stranger's wrong share does not discard them.
	for _, trustedShare := range a.trustedShares {
		if _, err := collectShare(&a.given, bytes.Clone(trustedShare), threshold); err != nil {
			return false, err
		}
	}
	if trusted {
		return false, nil
	}
	return false, errPublicShares
}

func (a *rootAttempt) status(required int) sys.RootStatus {
	st := sys.RootStatus{Required: required, OTPLength: token.Length}
	if a != nil {
		st.Started = true
		st.Nonce = a.nonce
		st.Progress, _ = a.given.Progress()
		st.PGPFingerprint = a.fingerprint
	}
	return st
}

// encode encrypts the token with the OTP or the PGP key.
func (a *rootAttempt) encode(root secret.Bytes) (string, error) {
	if a.pgpKey != "" {
		key, err := seal.ParsePGPKey(a.pgpKey)
		if err != nil {
			return "", err
		}
		box, err := key.Encrypt(root)
		return base64.StdEncoding.EncodeToString(box), err
	}

	out := make([]byte, len(root))
	for i := range root {
		out[i] = root[i] ^ a.otp[i]
	}
	return base64.RawStdEncoding.EncodeToString(out), nil
}
