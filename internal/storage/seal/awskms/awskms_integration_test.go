//go:build services

package awskms

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal/sealtest"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/mototest"
)

// fixture is a moto with one key, behind a proxy.
type fixture struct {
	*testing.T
	*mototest.Proxy
	moto   *mototest.Server
	keyARN string
	key    secret.Bytes
}

func (f *fixture) seal(keyID, region string) *Seal {
	return newSeal(f, Config{KeyID: keyID, Region: region, Endpoint: f.URL, AccessKey: "STANZA", SecretKey: secret.Bytes(secretKey), SessionToken: secret.Bytes(token)})
}

func (f *fixture) wrap(s *Seal) []byte {
	f.Helper()
	wrapped, err := s.Wrap(f.Context(), f.key)
	check(f, err)
	return wrapped
}

// opens checks that s unwraps wrapped, and whether it would rewrap it.
func (f *fixture) opens(s *Seal, wrapped []byte, wantStale bool) {
	f.Helper()
	if key, err := s.Unwrap(f.Context(), wrapped); err != nil || !bytes.Equal(key, f.key) {
		f.Errorf("%s does not unwrap: %v", s.config.KeyID, err)
	}
	if stale, err := s.Stale(f.Context(), wrapped); err != nil || stale != wantStale {
		f.Errorf("%s: stale is %v (%v)", s.config.KeyID, stale, err)
	}
}

func TestAgainstMoto(t *testing.T) {
	moto := mototest.Start(t)
	for name, test := range map[string]func(*fixture){
		"contract": testContract, "key names": testKeyNames, "changed key": testChangedKey, "replica": testReplica, "deleted key": testDeletedKey,
		"faults": testFaults, "slow": testSlow, "order of credentials": testCredentialOrder, "broken identity": testBrokenIdentity,
		"bucket variables": testBucketVariables, "role": testRole, "region": testRegion, "hop limit": testHopLimit,
	} {
		t.Run(name, func(t *testing.T) {
			mototest.Isolate(t)
			test(&fixture{t, moto.Proxy(t), moto, moto.CreateKey(t, region), secret.NewKey()})
		})
	}
}

func testContract(f *fixture) {
	sealtest.Test(f.T, f.seal(f.keyARN, ""), f.seal(f.moto.CreateKey(f, "us-west-2"), ""))
	f.Requests()
	f.wrap(f.seal(f.keyARN, ""))
	if seen := f.Requests(); len(seen) != 2 || strings.Contains(seen[0].Body, base64.StdEncoding.EncodeToString(f.key)) {
		f.Errorf("KMS got the key itself, or other requests than Encrypt and Decrypt: %v", seen)
	}
}

func testKeyNames(f *fixture) {
	f.moto.KMS(f, region, "CreateAlias", map[string]any{"AliasName": "alias/names", "TargetKeyId": f.keyARN})
	prefix, _, _ := strings.Cut(f.keyARN, "key/")
	seals := []*Seal{f.seal(f.keyARN, ""), f.seal(mototest.KeyID(f.keyARN), region), f.seal("alias/names", region), f.seal(prefix+"alias/names", "")}
	for i, s := range seals {
		f.opens(seals[(i+1)%len(seals)], f.wrap(s), false)
	}
}

func testChangedKey(f *fixture) {
	f.moto.KMS(f, region, "CreateAlias", map[string]any{"AliasName": "alias/moved", "TargetKeyId": mototest.KeyID(f.keyARN)})
	alias, next := f.seal("alias/moved", region), f.moto.CreateKey(f, region)
	old := f.wrap(alias)
	f.moto.KMS(f, region, "RotateKeyOnDemand", map[string]any{"KeyId": mototest.KeyID(f.keyARN)})
	f.opens(alias, old, false)
	f.moto.KMS(f, region, "DeleteAlias", map[string]any{"AliasName": "alias/moved"}) // moto's UpdateAlias fails
	f.moto.KMS(f, region, "CreateAlias", map[string]any{"AliasName": "alias/moved", "TargetKeyId": mototest.KeyID(next)})
	for _, s := range []*Seal{alias, f.seal(next, "")} {
		f.opens(s, old, true)
		f.opens(s, f.wrap(s), false)
	}
	f.Inject("Decrypt", mototest.Error(400, "DisabledException", f.keyARN+" is disabled."))
	_, err := alias.Unwrap(f.Context(), old)
	wantError(f, err, "wrong key", "the data is encrypted with the key "+f.keyARN+", but kms_key_id now refers to "+next)
}

// moto cannot decrypt with a key whose ID starts with "mrk-", so the proxy plays the replica: it forwards to the first region.
func testReplica(f *fixture) {
	const other = "eu-north-1"
	wrapped := f.wrap(f.seal(f.keyARN, ""))
	replica := f.seal(strings.Replace(f.keyARN, region, other, 1), "")
	_, err := replica.Unwrap(f.Context(), wrapped)
	wantError(f, err, "key missing", "in "+other)
	target, err := url.Parse(f.moto.URL)
	check(f, err)
	f.Inject("", func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", strings.Replace(r.Header.Get("Authorization"), other, region, 1))
		httputil.NewSingleHostReverseProxy(target).ServeHTTP(w, r)
	})
	f.Requests()
	f.opens(replica, wrapped, false)
	f.opens(f.seal(mototest.KeyID(f.keyARN), other), wrapped, false)
	for _, r := range f.Requests() {
		if r.Region != other || strings.Contains(r.Body, region) {
			f.Errorf("a request depends on the first region: %+v", r)
		}
	}
}

func testDeletedKey(f *fixture) {
	s := f.seal(f.keyARN, "")
	wrapped := f.wrap(s)
	resp, err := http.Post(f.moto.URL+"/moto-api/reset", "", nil)
	check(f, err)
	resp.Body.Close()
	_, err = s.Unwrap(f.Context(), wrapped)
	wantError(f, err, "key missing", "Check kms_key_id and the region")
}

func testFaults(f *fixture) {
	s, elsewhere := f.seal(f.keyARN, ""), f.moto.Proxy(f)
	wrapped := f.wrap(s)
	echo := func(w http.ResponseWriter, r *http.Request) {
		mototest.Error(400, "InvalidSignatureException", "\x1b[2Jbad "+r.Header.Get("X-Amz-Security-Token")+strings.Repeat(" long", 1000))(w, r)
	}
	for name, c := range map[string]struct {
		fault         http.HandlerFunc
		problem, text string
	}{
		"disconnects":    {mototest.Disconnect, "unreachable", "Check the network"},
		"bad gateway":    {mototest.Respond(502, "<html>"), "unreachable", "HTTP status 502"},
		"internal error": {mototest.Error(500, "KMSInternalException", "oops"), "unreachable", "KMSInternalException: oops"},
		"throttles":      {mototest.Error(400, "ThrottlingException", ""), "unreachable", "ThrottlingException"},
		"denies":         {mototest.Error(400, "AccessDeniedException", "not you"), "refused", "(the configuration) are valid and allow kms:"},
		"echoes":         {echo, "refused", "bad [redacted]"},
		"disabled":       {mototest.Error(400, "DisabledException", ""), "key missing", "Enable the key"},
		"to be deleted":  {mototest.Error(400, "KMSInvalidStateException", "pending deletion"), "key missing", "cancel its deletion"},
		"not JSON":       {mototest.Respond(200, "<html>"), "bad response", "not an AWS response"},
		"not found":      {mototest.Respond(404, "no such page"), "bad response", "not an AWS response"},
		"empty":          {mototest.Respond(200, "{}"), "bad response", "Check the endpoint"},
		"huge":           {mototest.Respond(200, `{"KeyId":"`+strings.Repeat("a", 2<<20)+`"}`), "bad response", "larger than 1 MiB"},
		"redirects":      {http.RedirectHandler(elsewhere.URL, http.StatusTemporaryRedirect).ServeHTTP, "bad response", ""},
	} {
		f.Run(name, func(t *testing.T) {
			f.Inject("", c.fault)
			_, err := s.Wrap(t.Context(), f.key)
			wantError(t, err, c.problem, c.text)
			_, err = s.Unwrap(t.Context(), wrapped)
			if wantError(t, err, c.problem, c.text); errors.Is(err, secret.ErrOpen) {
				t.Errorf("a fault passes for another key: %v", err)
			}
		})
	}
	if seen := elsewhere.Requests(); len(seen) > 0 {
		f.Errorf("the redirect was followed: %v", seen)
	}
	f.Inject("", nil)
	for _, size := range []int{5, 32} {
		f.Inject("Decrypt", mototest.Respond(200, fmt.Sprintf(`{"Plaintext":%q}`, base64.StdEncoding.EncodeToString(make([]byte, size)))))
		_, err := s.Unwrap(f.Context(), wrapped)
		wantError(f, err, "bad response", "wrong data key")
		_, err = s.Wrap(f.Context(), f.key)
		wantError(f, err, "bad response", "wrong data key")
	}
	f.Inject("Decrypt", mototest.Error(400, "AccessDeniedException", "only Encrypt"))
	_, err := s.Unwrap(f.Context(), wrapped)
	wantError(f, err, "refused", "allow kms:Decrypt")
	_, err = s.Wrap(f.Context(), f.key)
	wantError(f, err, "refused", "allow kms:Decrypt")
	f.Inject("Decrypt", nil)
	f.opens(s, wrapped, false)
}

func testSlow(f *fixture) {
	s := f.seal(f.keyARN, "")
	wrapped := f.wrap(s)
	ctx, cancel := context.WithCancel(f.Context())
	f.Inject("", func(w http.ResponseWriter, r *http.Request) {
		cancel()
		mototest.Hang(w, r)
	})
	if _, err := s.Unwrap(ctx, wrapped); !errors.Is(err, context.Canceled) {
		f.Errorf("after a cancel: %v", err)
	}
	s.timeout = 50 * time.Millisecond
	_, err := s.Unwrap(f.Context(), wrapped)
	wantError(f, err, "timeout", "the request timed out")
}
