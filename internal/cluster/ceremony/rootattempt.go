package ceremony

import (
	"encoding/base64"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// rootAttempt is a generate-root ceremony in progress.
type rootAttempt struct {
	nonce       string
	source      string       // of its starter
	otp         secret.Bytes // XORed with the token; nil with pgpKey
	pgpKey      string       // unparsed, so that its size is known
	fingerprint string
	given       seal.Ceremony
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
		return nil, "", engine.Invalidf("OTP string is %d characters long, but this server requires %d: generate one with \"operator generate-root -generate-otp\"", len(otp), token.Length)
	}
	return &rootAttempt{otp: secret.Bytes(otp)}, "", nil
}

func (a *rootAttempt) zero() {
	a.given.Reset()
	a.otp.Zero()
}

func (a *rootAttempt) status(required int) sys.RootStatus {
	st := sys.RootStatus{Required: required, OTPLength: token.Length}
	if a != nil {
		st.Started, st.Nonce = true, a.nonce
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
