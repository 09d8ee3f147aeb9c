package cluster

import (
	"path/filepath"
	"testing"
	"time"
)

// Earlier releases issued certificates that were valid for 20 years, from whatever date the leader's clock showed.
func TestIdentityIgnoresDates(t *testing.T) {
	ca := newCA(t)
	for _, years := range []int{-57, 1} {
		id := issue(t, ca, "a")
		misdated := *id.cert
		misdated.NotBefore = time.Now().AddDate(years, 0, 0)
		misdated.NotAfter = misdated.NotBefore.AddDate(20, 0, 0)

		var err error
		id.cert, err = create(&misdated, ca.cert, &id.key.PublicKey, ca.key)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), "identity.pem")
		if err := id.Save(path); err != nil {
			t.Fatal(err)
		}

		loaded, err := LoadIdentity(path)
		if err != nil {
			t.Fatalf("%d years: %v", years, err)
		}
		peer := listen(t, Config{Identity: issue(t, ca, "b")})
		if _, err := listen(t, Config{Identity: loaded}).Removed(t.Context(), peer.Advertise()); err != nil {
			t.Errorf("%d years: %v", years, err)
		}
	}
}
