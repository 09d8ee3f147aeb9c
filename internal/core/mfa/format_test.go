package mfa

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/core/passkey"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

// TestStored checks the stored formats against docs/format/vectors/core.txt.
func TestStored(t *testing.T) {
	const id, method = "0f1e2d3c-4b5a-4978-8695-a4b3c2d1e0f0", "4c6b1968-b385-4c46-ac5e-9b74e7b206be"
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt",
		&TOTPConfig{Name: "app", Issuer: "Strongroom", Period: 30, KeySize: 20, QRSize: 200, Algorithm: "SHA1", Digits: 6, Skew: 1, MaxAttempts: 5},
		&enforcements{[]Enforcement{{ID: id, Name: "people", Methods: []string{method}, Accessors: []string{}, Types: []string{"userpass"}, Groups: []string{}, Entities: []string{}}}},
		&secret{Key: "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", Algorithm: "SHA1", Digits: 6, Period: 30, Skew: 1, LastStep: 37037036},
		&Pending{Mount: id, Path: "auth/userpass/login/ada", Entity: "8d6a45e5-572f-8f13-d226-cd0d1ec57297", Expires: 1750000300,
			Grant:      engine.Grant{Policies: []string{"app"}, DisplayName: "userpass-ada", Metadata: map[string]string{"username": "ada"}, Alias: "ada", TTL: time.Hour, Type: "service"},
			Challenges: map[string]passkey.Challenge{method: {Value: "9NbhdFHqd9wyZ8rHnqsGCA"}}},
		&Pending{Mount: id, Path: "auth/userpass/login/ada", Entity: "8d6a45e5-572f-8f13-d226-cd0d1ec57297", Expires: 1750000300, Grant: engine.Grant{Alias: "ada"},
			Secrets: map[string]*secret{method: {Key: "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", Algorithm: "SHA1", Digits: 6, Period: 30, Skew: 1}}},
		&PasskeyConfig{RelyingParty: passkey.RelyingParty{ID: "vault.example.com", Name: "Strongroom", Origins: []string{"https://vault.example.com:8200"}}, SelfEnrol: true},
		&keyring{[]passkey.Key{{ID: []byte("key 1"), Public: []byte("COSE"), Flags: 5, Count: 7, Transports: []string{"internal"}, Created: 1750000000}}, nil, false},
		&keyring{[]passkey.Key{{ID: []byte("key 2"), Public: []byte("COSE"), Flags: 5, Created: 1750000000, Name: "laptop"}}, &addChallenge{passkey.Challenge{Value: "9NbhdFHqd9wyZ8rHnqsGCA", Registration: true}, 1750000300}, false})
}

// TestMatch uses the test vectors of RFC 6238, appendix B.
func TestMatch(t *testing.T) {
	s := secret{Key: "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ", Algorithm: "SHA1", Digits: 8, Period: 30}
	for at, code := range map[int64]string{59: "94287082", 1111111109: "07081804", 1111111111: "14050471", 1234567890: "89005924", 2000000000: "69279037", 20000000000: "65353130"} {
		if got := s.match(code, time.Unix(at, 0)); got != at/30 {
			t.Errorf("the code of %d is of period %d", at, got)
		}
		if s.match(code, time.Unix(at+30, 0)) != 0 || s.match(code[:7], time.Unix(at, 0)) != 0 || s.match("", time.Unix(at, 0)) != 0 {
			t.Errorf("a wrong code counts at %d", at)
		}
	}
	if s.match("9428 7082", time.Unix(59, 0)) != 1 {
		t.Error("a code in groups does not count")
	}
}
