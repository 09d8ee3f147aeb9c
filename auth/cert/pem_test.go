package cert

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine"
)

// Earlier releases skipped a damaged block before a good one, and stored the role.
func TestDamagedCertificateIsRefusedButStoredRolesOpen(t *testing.T) {
	text := "-----BEGIN CERTIFICATE-----\n?\n-----END CERTIFICATE-----\n" + authority(t, nil, 1, "CA").pem()
	stored, _ := json.Marshal(role{Certificate: text})
	if _, err := decodeRole(stored); err != nil {
		t.Errorf("a stored role: %v", err)
	}
	if _, err := mount(t).Do(engine.Update, "certs/a", object{"certificate": text}); err == nil || !strings.Contains(err.Error(), "PEM block 1 is damaged") {
		t.Errorf("a new role: %v", err)
	}
}
