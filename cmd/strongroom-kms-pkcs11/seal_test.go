//go:build services

package main

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/seal/sealtest"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

type params = map[string]string

const unsealKey = "the unseal key"

func mustWrap(t *testing.T, s seal.Auto) []byte {
	t.Helper()
	wrapped, err := s.Wrap(t.Context(), []byte(unsealKey))
	if err != nil {
		t.Fatal(err)
	}
	return wrapped
}

func mustUnwrap(t *testing.T, s seal.Auto, wrapped []byte) {
	t.Helper()
	if key, err := s.Unwrap(t.Context(), wrapped); err != nil || string(key) != unsealKey {
		t.Fatalf("unwrapped %q, %v", key, err)
	}
}

// mustFail unwraps, or wraps if there is nothing to unwrap.
func mustFail(t *testing.T, s seal.Auto, wrapped []byte, want error, says string) {
	t.Helper()
	call := s.Unwrap
	if wrapped == nil {
		call, wrapped = s.Wrap, []byte(unsealKey)
	}
	if _, err := call(t.Context(), wrapped); !errors.Is(err, want) || !strings.Contains(err.Error(), says) || strings.Contains(err.Error(), userPIN) {
		t.Errorf("got %v\nwant %q and %q", err, want, says)
	}
}

func TestContract(t *testing.T) {
	mine, other := newToken(t), newToken(t)
	for _, k := range []token{mine, other} {
		k.generateAES("one")
		k.tool("--keypairgen --key-type rsa:2048 --label rsa --id 0a0b")
	}
	for name, p := range map[string]params{
		"AES":              {"lib": softHSM},
		"RSA":              {"lib": softHSM, "key_label": "rsa", "rsa_oaep_hash": "sha1"},
		"RSA on the token": {"lib": softHSM, "key_label": "", "key_id": "0x0A0B", "mechanism": "0x0009", "rsa_oaep_hash": "sha1", "disable_software_encryption": "true"},
	} {
		t.Run(name, func(t *testing.T) { sealtest.Test(t, mine.seal(p), other.seal(p)) })
	}
}

func TestRotationByLabel(t *testing.T) {
	k := newToken(t)
	k.tool("--keypairgen --key-type rsa:2048 --label old:key")
	k.generateAES("one")
	wrapped := mustWrap(t, k.seal(params{"key_label": "old:key", "rsa_oaep_hash": "sha1"}))
	s := k.seal(nil)
	mustUnwrap(t, s, wrapped)
	if stale, err := s.Stale(t.Context(), wrapped); !stale || err != nil {
		t.Errorf("stale: %v, %v", stale, err)
	}
	rewrapped := mustWrap(t, s)
	k.tool("--delete-object --type privkey --label old:key")
	mustUnwrap(t, s, rewrapped)
	mustFail(t, s, wrapped, secret.ErrOpen, `(label "old:key") is not on the token`)
}

func TestTokenThatGeneratesTheNonce(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	s := k.seal(nil)
	k.write("zeroed-nonce-only", "")
	mustFail(t, s, nil, seal.ErrSettings, "CKR_MECHANISM_PARAM_INVALID")
	k.write("generates-nonce", "")
	mustUnwrap(t, s, mustWrap(t, s))
}

func TestTokenFaults(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	s := k.seal(nil)
	wrapped := mustWrap(t, s)

	k.check(errors.Join(os.Rename(k.path("tokens"), k.path("removed")), os.Mkdir(k.path("tokens"), 0o700)))
	mustFail(t, s, wrapped, seal.ErrUnreachable, "found no token")
	k.check(errors.Join(os.Remove(k.path("tokens")), os.Rename(k.path("removed"), k.path("tokens"))))
	mustUnwrap(t, s, wrapped)

	for fault, want := range map[string]error{"crash": seal.ErrUnreachable, "garbage": seal.ErrBadResponse, "error": seal.ErrUnreachable, "hang": seal.ErrTimeout} {
		k.write(fault, "")
		failing := s
		if fault == "hang" {
			failing = k.sealWithTimeout(nil, time.Second)
		}
		mustFail(t, failing, wrapped, want, "")
		mustFail(t, failing, nil, want, "")
		k.check(os.Remove(k.path(fault)))
		mustUnwrap(t, s, wrapped)
	}

	k.deleteAES("one")
	mustFail(t, s, wrapped, seal.ErrNoKey, `no AES key with label "one"`)
	k.generateAES("one")
	mustFail(t, s, wrapped, secret.ErrOpen, "did not encrypt this data")
	k.generateAES("one")
	mustFail(t, s, nil, seal.ErrSettings, "several keys")
}

func TestMistakes(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	k.tool("--keypairgen --key-type rsa:2048 --label rsa")
	k.tool("--keypairgen --key-type rsa:1024 --label weak")
	mustFail(t, k.seal(params{"lib": "/no/such.so"}), nil, seal.ErrUnreachable, "correct the lib setting")
	mustFail(t, k.seal(params{"lib": "testdata/faulty.c"}), nil, seal.ErrUnreachable, "cannot be loaded")
	mustFail(t, k.seal(params{"token_label": "other"}), nil, seal.ErrUnreachable, `found "vault" in slot`)
	mustFail(t, k.seal(params{"serial": "0"}), nil, seal.ErrUnreachable, "not present")
	mustFail(t, k.seal(params{"mechanism": "RSA_PKCS_OAEP"}), nil, seal.ErrNoKey, "no RSA key")
	mustFail(t, k.seal(params{"key_label": "weak"}), nil, seal.ErrSettings, "1024 bits")
	// SoftHSM 2.6 lacks SHA-256 for OAEP. The seal must not store a copy that the token cannot decrypt.
	s := k.seal(params{"key_label": "rsa"})
	if wrapped, err := s.Wrap(t.Context(), []byte(unsealKey)); err == nil {
		mustUnwrap(t, s, wrapped)
	} else {
		mustFail(t, s, nil, seal.ErrSettings, `rsa_oaep_hash = "sha1"`)
	}
	k.initialize()
	mustFail(t, k.seal(nil), nil, seal.ErrSettings, "2 tokens match")
}

// Five nodes, or five restarts, retry a wrong PIN on a token that locks after three failures.
func TestWrongPINDoesNotLockTheToken(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	wrapped := mustWrap(t, k.seal(nil))
	for node := range 5 {
		s, says := k.seal(params{"pin": "wrong-" + userPIN}), "rejected the PIN"
		if node >= 2 {
			says = "one more wrong PIN would lock the token"
		}
		for range 3 {
			mustFail(t, s, wrapped, seal.ErrRefused, says)
		}
		if got, want := k.failures(), min(node+1, 2); got != want {
			t.Fatalf("%d failed logins after node %d, want %d", got, node, want)
		}
	}
	s := k.seal(nil)
	k.write("failures", "xxx")
	mustFail(t, s, wrapped, seal.ErrRefused, "is locked")
	k.write("failures", "x")
	mustUnwrap(t, s, wrapped)
}
