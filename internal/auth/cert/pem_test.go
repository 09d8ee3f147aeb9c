package cert

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
)

// Earlier releases skipped a damaged block before a good one, and stored the role.
func TestDamagedCertificateIsRefusedButStoredRolesOpen(t *testing.T) {
	for want, block := range map[string]string{
		"PEM block 1 is damaged":      "-----BEGIN CERTIFICATE-----\n?\n-----END CERTIFICATE-----\n",
		"PEM block 1 is an encrypted": " -----BEGIN EC PRIVATE KEY-----\n Proc-Type: 4,ENCRYPTED\n\n AAAA\n -----END EC PRIVATE KEY-----\n",
	} {
		text := block + authority(t, nil, 1, "CA").pem()
		stored, _ := json.Marshal(role{Certificate: text})
		if _, err := decodeRole(stored); err != nil {
			t.Errorf("a stored role: %v", err)
		}
		if _, err := mount(t).Do(engine.Update, "certs/a", object{"certificate": text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a new role: %v", err)
		}
	}
}
