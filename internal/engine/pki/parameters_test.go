package pki

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	client "golang.org/x/crypto/acme"
)

// No request gets a certificate that outlives the role's not_after.
func TestRoleNotAfterIsALimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := withRoot(t)
		in := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(time.RFC3339) }
		must(t, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec", "not_after", in(2*time.Hour)))
		csr, _ := request(t, named("a.test"))
		for _, path := range []string{"issue/web", "sign/web", "issuer/root/issue/web"} {
			for _, tc := range []struct {
				name, value string
				want        time.Duration
			}{{"format", "pem", 2 * time.Hour}, {"ttl", "1h", time.Hour}, {"ttl", "100h", 2 * time.Hour}, {"not_after", in(time.Hour), time.Hour}, {"not_after", in(100 * time.Hour), 2 * time.Hour}} {
				body := []any{"common_name", "a.test", tc.name, tc.value}
				if path == "sign/web" {
					body = append(body, "csr", csr)
				}
				if got := time.Until(cert(t, must(t, m, "PUT "+path, with(body...))).NotAfter); got != tc.want {
					t.Errorf("%s with %s=%s: valid for %s, want %s", path, tc.name, tc.value, got, tc.want)
				}
			}
		}
		time.Sleep(2 * time.Hour)
		refused(t, m, "PUT issue/web", with("common_name", "a.test", "ttl", "1h"), "is in the past: update the role")
	})
}

// allowed_issuers applies to the issuer that signs, wherever it is chosen, and to orders that were placed before.
func TestACMESignsWithAllowedIssuersOnly(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	c := registerClient(t, serveACME(t, m, s)+"/acme/directory")
	o := s.validatedOrder(t, c, challengeHTTP, client.DomainIDs("a.test")...)
	must(t, m, "PUT root/generate/internal", with("common_name", "Public", "issuer_name", "public", "key_type", "ec"))
	for _, issuer := range []string{"default", "root", "public"} {
		must(t, m, "PUT roles/"+issuer, with("allow_any_name", true, "issuer_ref", issuer))
	}
	must(t, m, "PUT config/acme", with("allowed_issuers", "public"))
	for prefix, open := range map[string]bool{
		"": false, "roles/default/": false, "roles/root/": false, "issuer/root/": false, "issuer/root/roles/public/": false,
		"roles/public/": true, "issuer/public/": true, "issuer/public/roles/root/": true,
	} {
		got := must1(call(m, "GET "+prefix+"acme/directory", "")).Raw
		if (got.Status == http.StatusOK) != open || !open && !strings.Contains(string(got.Body), "allowed_issuers") {
			t.Errorf("%sacme/directory: %d %s", prefix, got.Status, got.Body)
		}
	}
	if _, _, err := c.CreateOrderCert(t.Context(), o.FinalizeURL, csrFor(newKey(), "", "a.test"), false); !isProblem(err, unauthorized) {
		t.Errorf("an earlier order: %v", err)
	}
}

func TestParametersAreNotDroppedSilently(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	for _, path := range []string{"tidy", "config/auto-tidy"} {
		must(t, m, "PUT "+path, with("tidy_revocation_list", true, "acme_account_safety_buffer", "24h"))
	}
	for _, path := range []string{"tidy-status", "config/auto-tidy"} {
		if got := must(t, m, "GET "+path, ""); got["tidy_revoked_certs"] != true {
			t.Errorf("%s after tidy_revocation_list=true: %v", path, got)
		}
	}
	csr, _ := request(t, named("a.test"))
	if resp := must1(call(m, "PUT sign-verbatim", with("csr", csr, "other_sans", "1.2.3;UTF8:x"))); len(resp.Warnings) != 1 || !strings.Contains(resp.Warnings[0], "other_sans") {
		t.Errorf("warnings of sign-verbatim: %v", resp.Warnings)
	}
}
