package pki

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"path"
	"strings"
	"testing"
	"time"

	client "golang.org/x/crypto/acme"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
)

// editStored changes the JSON record at key.
func editStored[T any](t *testing.T, m *enginetest.Mounted, key string, edit func(*T)) {
	t.Helper()
	err := m.Committer().Commit(t.Context(), func(ctx context.Context, req *engine.Request) error {
		record := new(T)
		if found, err := storage.GetJSON(ctx, req.Storage, key, record); err != nil || !found {
			t.Fatalf("no record at %s: %v", key, err)
		}
		edit(record)
		return storage.PutJSON(req.Storage, key, record)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// An account can revoke another account's certificate only after validating every identifier in that certificate
// (RFC 8555, 7.6).
func TestACMERevocationNeedsEveryIdentifier(t *testing.T) {
	t.Parallel()
	s, m := newSite(t), withRoot(t)
	c := registerClient(t, serveACME(t, m, s)+"/acme/directory")
	s.validatedOrder(t, c, challengeHTTP, append(client.DomainIDs("a.test"), client.IPIDs("127.0.0.1")...)...)
	s.validatedOrder(t, c, challengeDNS, client.DomainIDs("b.test", "*.c.test")...)
	must1(c.AuthorizeOrder(t.Context(), client.DomainIDs("pending.test")))
	if err := c.RevokeAuthorization(t.Context(), s.validatedOrder(t, c, challengeDNS, client.DomainIDs("deactivated.test")...).AuthzURLs[0]); err != nil {
		t.Fatal(err)
	}
	old := s.validatedOrder(t, c, challengeDNS, client.DomainIDs("old.test")...)
	editStored(t, m, orderPrefix+path.Base(string(c.KID))+"/"+path.Base(old.URI), func(o *acmeOrder) { o.Authorizations[0].ValidatedAt -= int64(orderTTL / time.Second) })
	s.validatedOrder(t, registerClient(t, c.DirectoryURL), challengeDNS, client.DomainIDs("foreign.test")...)

	must(t, m, "PUT roles/any", with("allow_any_name", true, "enforce_hostnames", false, "require_cn", false, "key_type", "ec", "organization", "Example",
		"allowed_uri_sans", "*", "allowed_other_sans", "*", "allowed_user_ids", "*", "allowed_serial_numbers", "*"))
	signed := func(r *x509.CertificateRequest) string { text, _ := request(t, r); return text }
	twoNames := named("", "a.test")
	for _, name := range []string{"other.test", "a.test"} {
		twoNames.Subject.ExtraNames = append(twoNames.Subject.ExtraNames, pkix.AttributeTypeAndValue{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: name})
	}
	const issue = "issue/any"
	for what, tc := range map[string]struct {
		path, body string
		revokes    bool
	}{
		"names of two orders":     {issue, with("common_name", "A.test", "alt_names", "B.test,*.c.test", "ip_sans", "127.0.0.1"), true},
		"an IP as common name":    {issue, with("common_name", "127.0.0.1"), true},
		"another DNS name":        {issue, with("alt_names", "a.test,other.test"), false},
		"another IP address":      {issue, with("alt_names", "a.test", "ip_sans", "127.0.0.2"), false},
		"an IP as DNS name":       {issue, with("alt_names", "a.test,127.0.0.1"), false},
		"a wildcard":              {issue, with("alt_names", "*.a.test"), false},
		"another common name":     {issue, with("alt_names", "a.test", "common_name", "other.test", "exclude_cn_from_sans", true), false},
		"a person as common name": {issue, with("alt_names", "a.test", "common_name", "Ada Lovelace"), false},
		"an e-mail address":       {issue, with("alt_names", "a.test,ada@a.test"), false},
		"a URI":                   {issue, with("alt_names", "a.test", "uri_sans", "spiffe://a.test/x"), false},
		"an other name":           {issue, with("alt_names", "a.test", "other_sans", "1.2.3;UTF8:ada"), false},
		"a user ID":               {issue, with("alt_names", "a.test", "user_ids", "ada"), false},
		"a subject serial number": {issue, with("alt_names", "a.test", "serial_number", "7"), false},
		"no name":                 {issue, with(), false},
		"a pending proof":         {issue, with("alt_names", "a.test,pending.test"), false},
		"a deactivated proof":     {issue, with("alt_names", "a.test,deactivated.test"), false},
		"an old proof":            {issue, with("alt_names", "a.test,old.test"), false},
		"another account's proof": {issue, with("alt_names", "a.test,foreign.test"), false},
		"two common names":        {"sign-verbatim", with("csr", signed(twoNames)), false},
		"a CA":                    {"root/sign-intermediate", with("csr", signed(named("a.test"))), false},
	} {
		issued := cert(t, must(t, m, "PUT "+tc.path, tc.body))
		err := c.RevokeCert(t.Context(), nil, issued.Raw, client.CRLReasonUnspecified)
		revoked := must(t, m, "GET cert/"+serialText(issued.SerialNumber), "")["revocation_time"] != 0.0
		if revoked != tc.revokes || !tc.revokes && !isProblem(err, unauthorized) {
			t.Errorf("%s: revoked is %v: %v", what, revoked, err)
		}
	}

	m.Expire(time.Now().Add(orderTTL + time.Minute))
	for key := range viewOf(m).Keys(t.Context(), validatedPrefix, "") {
		t.Errorf("%s outlives its order", key)
	}
}

// countingStore counts the bytes that are read.
type countingStore struct {
	storage.Store
	bytes *int
}

func (s countingStore) Get(ctx context.Context, key string) (storage.Entry, error) {
	e, err := s.Store.Get(ctx, key)
	*s.bytes += len(e.Value)
	return e, err
}

// A revocation reads the same number of records, however many orders the account has.
func TestACMERevocationCostIsBounded(t *testing.T) {
	t.Parallel()
	m := withRoot(t)
	c := registerClient(t, serveACME(t, m, newSite(t))+"/acme/directory")
	must(t, m, "PUT roles/any", with("allow_any_name", true, "key_type", "ec"))
	issued := cert(t, must(t, m, "PUT issue/any", with("common_name", "a.test")))
	for n := range 20 {
		must1(c.AuthorizeOrder(t.Context(), client.DomainIDs("a.test", strings.Repeat("b", n+1)+".test")))
	}
	read := 0
	v := &acmeRequest{Request: &engine.Request{Storage: storage.Begin(countingStore{m.Store, &read}).View("mount/test/")}, account: &account{id: path.Base(string(c.KID))}}
	if proved, err := v.isAuthorizedFor(t.Context(), issued); proved || err != nil || read > 500 {
		t.Errorf("proved is %v, after reading %d bytes: %v", proved, read, err)
	}
}
