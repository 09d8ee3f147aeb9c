package ssh

import (
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

func BenchmarkSign(b *testing.B) {
	for _, kind := range []string{"ed25519", "rsa"} {
		b.Run(kind, func(b *testing.B) {
			m := enginetest.New(b, storage.NewMem(), "ssh/", Factory, nil)
			for path, in := range map[string]body{"config/ca": {"key_type": kind}, "roles/web": {"key_type": "ca", "allow_user_certificates": true, "allowed_users": "u"}} {
				if _, err := m.Do(engine.Update, path, in); err != nil {
					b.Fatal(err)
				}
			}
			for b.Loop() {
				if _, err := m.Do(engine.Update, "sign/web", body{"valid_principals": "u", "public_key": edKey}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
