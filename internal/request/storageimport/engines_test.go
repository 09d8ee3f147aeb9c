package storageimport_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// flattenValues adds v's non-zero leaf values to the map. Each key is apiPath followed by the leaf's path within v.
func flattenValues(into map[string]string, apiPath string, v any) map[string]string {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			flattenValues(into, apiPath+"/"+name, inner)
		}
	case []any:
		for n, inner := range v {
			flattenValues(into, fmt.Sprint(apiPath, "/", n), inner)
		}
	default:
		if text := strings.TrimSpace(fmt.Sprint(v)); !slices.Contains([]string{"<nil>", "", "0", "false"}, text) {
			into[apiPath] = text
		}
	}
	return into
}

// After the import, this server returns the same values that Vault did. Only the mount "lossy-database" is reported
// as not fully imported.
func TestEnginesOfVault(t *testing.T) {
	old := vaultdata.Load(t, "engines")
	var values struct{ Responses map[string]any }
	if err := json.Unmarshal(old.Values, &values); err != nil {
		t.Fatal(err)
	}
	// These fields may differ from the old server's responses. Some have no effect on this server, and the others are reordered
	// or rounded to seconds.
	differs := []string{"acme_account_safety_buffer", "tidy_acme", "revocation_queue_safety_buffer", "min_startup_backoff_duration", "max_startup_backoff_duration",
		"usage", "revocation_time_rfc3339"}
	values.Responses["kv/metadata/short"].(map[string]any)["max_versions"] = 5 // the mount's, which Vault applies instead of the secret's 2
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		var lost []string
		for _, l := range old.Import(t, s).Lost {
			lost = append(lost, l.Path)
		}
		if want := []string{"lossy-database/config/my", "lossy-database/config/my", "lossy-database/roles/app"}; !slices.Equal(lost, want) {
			t.Errorf("lost %q, want %q", lost, want)
		}
		s.Fails(engine.NotFound, "", s.Root, engine.Read, "lossy-database/roles/app", "")
		s.Must(s.Root, engine.Patch, "pki/issuer/mid", `{"issuer_name":"mid"}`) // this write makes the engine rebuild the CA chains
		for path, response := range values.Responses {
			got := flattenValues(map[string]string{}, path, activetest.Data(t, s.Must(s.Root, engine.Read, path, "")))
			for apiPath, want := range flattenValues(map[string]string{}, path, response) {
				if got[apiPath] != want && !slices.Contains(differs, apiPath[strings.LastIndex(apiPath, "/")+1:]) {
					t.Errorf("%s is %q, want %q", apiPath, got[apiPath], want)
				}
			}
		}
		if got := activetest.Data(t, s.Must(s.Root, engine.Read, "database/static-creds/pending", ""))["password"]; got != old.Value(t, "pending") {
			t.Errorf("the static role has the password %v", got)
		}
		s.Fails(engine.Invalid, "check-and-set", s.Root, engine.Update, "kv/data/app", `{"data":{}}`)
	})
}

// acmeTransport passes an ACME client's requests to the test server s.
type acmeTransport struct{ s *activetest.Server }

func (a acmeTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	req := &gateway.Request{Operation: engine.Read, Path: strings.TrimPrefix(r.URL.Path, "/v1/"), Header: r.Header}
	if r.Method == http.MethodPost {
		req.Operation = engine.Update
		req.Body, _ = io.ReadAll(r.Body) // from memory
	}
	resp, err := a.s.Serve(r.Context(), req)
	if err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: resp.Raw.Status, Header: resp.Raw.Header, Body: io.NopCloser(bytes.NewReader(resp.Raw.Body)), Request: r}, nil
}

// This test's accounts were registered with Vault by the ACME client lego.
func TestACMEAccountsOfVault(t *testing.T) {
	old := vaultdata.Load(t, "engines")
	der := func(name string) []byte { block, _ := pem.Decode([]byte(old.Value(t, name))); return block.Bytes }
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		old.Import(t, s)
		client := func(key, directory string) *acme.Client {
			signer, err := x509.ParseECPrivateKey(der(key))
			if err != nil {
				t.Fatal(err)
			}
			return &acme.Client{Key: signer, DirectoryURL: old.Value(t, "address") + "/v1/pki/" + directory + "/directory", HTTPClient: &http.Client{Transport: acmeTransport{s}}}
		}
		ctx, ann := t.Context(), client("ann_key", "roles/web/acme")
		if account, err := ann.GetReg(ctx, ""); err != nil || account.URI != old.Value(t, "ann") {
			t.Fatalf("the account is %v: %v", account, err)
		}
		order := func(c *acme.Client) error { _, err := c.AuthorizeOrder(ctx, acme.DomainIDs("localhost")); return err }
		if err := order(ann); err != nil {
			t.Errorf("order: %v", err)
		}
		if err := ann.RevokeCert(ctx, nil, der("ann_cert"), acme.CRLReasonUnspecified); err != nil {
			t.Errorf("revoke the certificate that Vault issued: %v", err)
		}
		if _, err := client("bob_key", "roles/web/acme").GetReg(ctx, ""); err == nil || !strings.Contains(err.Error(), "revoked") {
			t.Errorf("the revoked account: %v", err)
		}
		key, _ := base64.RawURLEncoding.DecodeString(old.Value(t, "eab_key")) // a decoding error makes the test fail below
		if _, err := client("bob_key", "acme").Register(ctx, &acme.Account{}, acme.AcceptTOS); err == nil {
			t.Error("registered without an EAB key")
		}
		bound := &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{KID: old.Value(t, "eab_id"), Key: key}}
		if _, err := client("bob_key", "acme").Register(ctx, bound, acme.AcceptTOS); err != nil {
			t.Errorf("register with Vault's EAB key: %v", err)
		}

		apiPath := "pki/acme/mgmt/account/keyid/" + old.Value(t, "ann")[strings.LastIndex(old.Value(t, "ann"), "/")+1:]
		if orders := activetest.Data(t, s.Must(s.Root, engine.Read, apiPath, ""))["orders"].([]any); len(orders) != 2 {
			t.Errorf("orders: %v", orders)
		}
		s.Fails(engine.Denied, "", "", engine.Update, apiPath, `{"status":"revoked"}`)
		if s.Must(s.Root, engine.Update, apiPath, `{"status":"revoked"}`); order(ann) == nil {
			t.Error("a revoked account orders")
		}
		if s.Must(s.Root, engine.Update, apiPath, `{"status":"valid"}`); order(ann) != nil {
			t.Error("the account stays revoked")
		}
	})
}
