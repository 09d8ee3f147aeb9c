package seal

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"
)

// The server's statuses are those of Vault 1.21 with an RSA key.
func TestCheckPassesWithAnRSAKeyInVault(t *testing.T) {
	vault := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Ciphertext string }
		_ = json.NewDecoder(r.Body).Decode(&request)

		status := http.StatusInternalServerError
		if request.Ciphertext == "" {
			status = http.StatusBadRequest
		}
		http.Error(w, `{"errors":["cannot decrypt"]}`, status)
	}))
	defer vault.Close()

	transit, err := NewTransit(TransitConfig{Address: vault.URL, Token: []byte("token"), KeyName: "rsa", MountPath: "transit"})
	if err != nil {
		t.Fatal(err)
	}
	SetMemberCheck(transit, func(context.Context, Instance) bool { return true })

	if err := transit.Check(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestRotatedRSAKeyInVaultIsStale(t *testing.T) {
	const stored = "vault:v1:c3RvcmVk"
	vault := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Ciphertext string }
		_ = json.NewDecoder(r.Body).Decode(&request)

		switch request.Ciphertext {
		case "":
			_, _ = w.Write([]byte(`{"data":{"ciphertext":"vault:v2:bmV3"}}`))
		case stored:
			_, _ = w.Write([]byte(`{"data":{"plaintext":"a2V5"}}`))
		default:
			http.Error(w, `{"errors":["cannot decrypt"]}`, http.StatusInternalServerError)
		}
	}))
	defer vault.Close()

	transit, err := NewTransit(TransitConfig{Address: vault.URL, Token: []byte("token"), KeyName: "rsa", MountPath: "transit"})
	if err != nil {
		t.Fatal(err)
	}

	if stale, err := transit.Stale(t.Context(), []byte(stored)); err != nil || !stale {
		t.Errorf("stale is %t: %v", stale, err)
	}
}
