package pki

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"testing"

	client "golang.org/x/crypto/acme"
	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/storage"
)

// What a certificate costs: its key is of P-256, its issuer's of each kind.
func BenchmarkIssue(b *testing.B) {
	for _, kind := range []string{"ec", "rsa"} {
		b.Run(kind, func(b *testing.B) {
			m := mount(b)
			must(b, m, "PUT root/generate/internal", with("common_name", "Root", "key_type", kind, "not_after", "2100-01-01T00:00:00Z"))
			must(b, m, "PUT roles/web", with("allow_any_name", true, "key_type", "ec"))
			for b.Loop() {
				must(b, m, "PUT issue/web", with("common_name", "a.example.com"))
			}
		})
	}
}

// What it costs to say that a certificate was not revoked.
func BenchmarkOCSP(b *testing.B) {
	for _, kind := range []string{"ec", "rsa"} {
		b.Run(kind, func(b *testing.B) {
			m := mount(b)
			ca := cert(b, must(b, m, "PUT root/generate/internal", with("common_name", "Root", "key_type", kind)))
			question := base64.StdEncoding.EncodeToString(must1(ocsp.CreateRequest(ca, ca, nil)))
			h, view := m.Engine.(*backend).responder, viewOf(m)
			for b.Loop() {
				if der, err := h.buildResponse(b.Context(), view, question); err != nil || len(der) < 100 {
					b.Fatal(len(der), err)
				}
			}
		})
	}
}

// What a certificate costs by ACME: order, proof and signing, with the client's part, over HTTP.
func BenchmarkACMEOrder(b *testing.B) {
	s, m := newSite(b), withRoot(b)
	c := registerClient(b, serveACME(b, m, s)+"/acme/directory")
	csr := csrFor(newKey(), "", "a.test")
	for b.Loop() {
		o := s.validatedOrder(b, c, "http-01", client.DomainIDs("a.test")...)
		if _, _, err := c.CreateOrderCert(b.Context(), o.FinalizeURL, csr, true); err != nil {
			b.Fatal(err)
		}
	}
}

// What a list of so many revoked certificates costs when it has changed.
func BenchmarkList(b *testing.B) {
	for _, n := range []int{1000, 10_000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			m := withRoot(b)
			e := m.Engine.(*backend).lists
			i := must1(e.issuers.issuer(b.Context(), viewOf(m), "default"))
			for range n / 1000 {
				tx := storage.Begin(m.Store)
				for range 1000 {
					tx.View("mount/test/").Put(listedKey(i.authority(), 1, hex.EncodeToString(newSerial().Bytes()), 1700000000), nil)
				}
				if err := tx.Commit(b.Context()); err != nil {
					b.Fatal(err)
				}
			}
			must(b, m, "PUT config/crl", with("max_crl_entries", -1))
			for b.Loop() {
				der, err := e.makeList(b.Context(), viewOf(m), i, &listState{Number: 1, Made: 1700000000}, false)
				if err != nil || len(der) < 30*n {
					b.Fatal(len(der), err)
				}
			}
		})
	}
}
