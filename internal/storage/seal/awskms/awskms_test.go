package awskms

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/mototest"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

const (
	region    = mototest.Region
	secretKey = "the-secret-access-key"
	token     = "the-session-token"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newSeal returns a seal that dials loopback only. The error for any other address names it.
func newSeal(t testing.TB, c Config) *Seal {
	t.Helper()
	s, err := New(c)
	check(t, err)
	s.timeout = 2 * time.Minute
	s.dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.HasPrefix(address, "127.0.0.1:") {
			return nil, fmt.Errorf("not dialing %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return s
}

func wantError(t testing.TB, err error, problem, text string) {
	t.Helper()
	if seal.Problem(err) != problem || !strings.Contains(err.Error(), text) {
		t.Errorf("got %q: %v\nwant %q with %q", seal.Problem(err), err, problem, text)
	} else if strings.Contains(err.Error(), secretKey) || strings.Contains(err.Error(), token) || len(err.Error()) > 1200 {
		t.Errorf("the error holds a secret, or is too long: %v", err)
	}
}

func TestSettings(t *testing.T) {
	const arn = "arn:aws:kms:eu-west-1:111122223333:key/mrk-1"
	for want, c := range map[string]Config{
		"kms_key_id (or VAULT_AWSKMS_SEAL_KEY_ID) is required": {},
		"must be set together":                                 {KeyID: arn, AccessKey: "A"},
		`"auto" is not an AWS region`:                          {KeyID: "alias/a", Region: "auto"},
		"set kms_key_id to the replica in us-east-2":           {KeyID: arn, Region: "us-east-2"},
		"without credentials":                                  {KeyID: arn, Endpoint: "https://user:" + secretKey + "@kms.example.com"},
		"a URL":                                                {KeyID: arn, Endpoint: "ftp://kms.example.com"},
	} {
		_, err := New(c)
		wantError(t, err, "error", want)
	}
	if s := newSeal(t, Config{KeyID: arn, Endpoint: "kms.example.com"}); s.config.Endpoint != "https://kms.example.com" {
		t.Errorf("a host name becomes %q", s.config.Endpoint)
	}
}

// The vector of docs/format/vectors/seals.txt.
func TestStoredForm(t *testing.T) {
	e, err := parseEnvelope([]byte(vector))
	check(t, err)
	key, err := secret.Open(bytes.Repeat([]byte{1}, 32), e.Box, boxAAD)
	if err != nil || !bytes.Equal(key, bytes.Repeat([]byte{2}, 32)) {
		t.Errorf("the vector does not open: %v", err)
	}
}

func FuzzEnvelope(f *testing.F) {
	f.Add([]byte(vector))
	f.Fuzz(func(t *testing.T, wrapped []byte) {
		if _, err := parseEnvelope(wrapped); err != nil && !errors.Is(err, secret.ErrOpen) {
			t.Error(err)
		}
	})
}

const vector = `{"key_arn":"arn:aws:kms:eu-west-1:111122223333:key/1234","data_key":"ZnJvbSBLTVM=","box":"AAECAwQFBgcICQoLuaSXJCL8BHv8aOXGImvKoazEaQj3k0cCc8g6gqOFP7DDYn05EbLeazdlZpgFXiB2","sum":"m2sBuJliHkq0THYkHTCzRdrkvcOLMGe7V3Ag5ymsAvM="}`
