package pki

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// crlPrefix: crl/<authority> is which list of revoked certificates an authority is at.
	crlPrefix = "crl/"
	// listedPrefix: listed/<authority>/<n, 16 digits hex>/<serial>-<Unix time, hex> says
	// that a certificate stands in the lists from number n on. The key says it all, so
	// that a list is made by going through keys, and a revocation adds one.
	listedPrefix = "listed/"

	crlExpiry  = 72 * time.Hour
	crlGrace   = 12 * time.Hour
	ocspExpiry = 12 * time.Hour
	crlEntries = 100_000
	deltaEvery = 15 * time.Minute
	dueCRL     = "crl/"   // before an authority, in the due index
	dueDelta   = "delta/" // the same, for the next delta list
)

// listState is which list an authority is at. The list itself is made when it is
// asked for, of this and of the keys, and is the same whoever makes it.
type listState struct {
	Number int64 `json:"number"`
	Made   int64 `json:"made"`          // Unix, seconds
	Due    int64 `json:"due,omitempty"` // where it stands in the due index

	Delta     int64 `json:"delta,omitempty"`      // number of the last delta list, if one was made
	DeltaMade int64 `json:"delta_made,omitempty"` // Unix, seconds
	DeltaDue  int64 `json:"delta_due,omitempty"`  // where the next one stands in the due index; 0: nothing was revoked since
}

// next is the number of the next list of either kind: they share one sequence (RFC 5280, 5.2.3).
func (s *listState) next() int64 { return max(s.Number, s.Delta) + 1 }

// revocationLists makes the lists of revoked certificates and keeps those that it made
// last, by authority.
type revocationLists struct {
	configs *configStore
	issuers *issuerStore
	keys    *keyStore

	made sync.Map // of *madeLists, by authority and kind
}

// madeLists are the lists of an authority and kind, one after the other.
type madeLists struct {
	making sync.Mutex // held while a list is made: what many ask for is made once
	last   atomic.Pointer[madeList]
}

// madeList is a list and what it was made of.
type madeList struct {
	span   span
	config uint64 // version
	issuer string
	der    []byte
}

// span says which revocations a list holds, and when it was made.
type span struct {
	after, number int64 // those from lists after the one number, up to the other
	made          int64
	delta         bool
}

// span is that of the complete list, or of the delta list.
func (s *listState) span(delta bool) span {
	switch {
	case !delta:
		return span{0, s.Number, s.Made, false}
	case s.Delta > s.Number:
		return span{s.Number, s.Delta, s.DeltaMade, true}
	}
	return span{s.Number, s.Number, s.Made, true} // nothing to add yet
}

// lives is how long a list is good for.
func (c *crlConfig) lives() time.Duration { return orDefault(c.Expiry, crlExpiry) }

// renewed is how long after it was made a list is replaced by the next.
func (c *crlConfig) renewed() time.Duration {
	return c.lives() - min(orDefault(c.Grace, crlGrace), c.lives()/2)
}

// crlRoutes are the settings of lists, and their renewal.
func (m *revocationLists) routes() []engine.Route {
	return []engine.Route{
		{Path: "config/crl", Help: "Settings for CRLs and OCSP.", Fields: []engine.Field{
			{Name: "expiry", Help: "How long a CRL is valid. The default is 72h."},
			{Name: "disable", Type: engine.Bool, Help: "Publish empty CRLs."},
			{Name: "ocsp_disable", Type: engine.Bool, Help: "Disable the OCSP responder. Every OCSP request then gets the status \"unauthorized\"."},
			{Name: "ocsp_expiry", Help: "How long an OCSP response is valid. The default is 12h, and 0 omits the expiry."},
			{Name: "auto_rebuild", Type: engine.Bool, Help: "Rebuild the CRL on a schedule, instead of after every revocation."},
			{Name: "auto_rebuild_grace_period", Help: "Rebuild a CRL this long before it expires. The default is 12h."},
			{Name: "enable_delta", Type: engine.Bool, Help: "Publish delta CRLs, which list the revocations since the last complete CRL. Requires auto_rebuild."},
			{Name: "delta_rebuild_interval", Help: "Maximum time before a revocation appears in a delta CRL. The default is 15m."},
			{Name: "cross_cluster_revocation", Type: engine.Bool, Help: "Refused if true: this server runs as a single cluster."}, {Name: "unified_crl", Type: engine.Bool, Help: "Refused if true: this server runs as a single cluster."},
			{Name: "unified_crl_on_existing_paths", Type: engine.Bool, Help: "Refused if true: this server runs as a single cluster."},
			{Name: "max_crl_entries", Type: engine.Int, Help: "Maximum number of certificates in a CRL. The default is 100000, and -1 is unlimited."},
		}, Answers: engine.Answers{engine.Read: crlInfo{}, engine.Update: crlInfo{}}, Read: m.readCRLConfig, Write: m.writeCRLConfig},
		{Path: "crl/rotate", Help: "Rebuild the CRLs.", Answers: engine.Answers{engine.Read: rotated{}, engine.Update: rotated{}}, Read: m.rotate, Write: m.rotate},
		{Path: "crl/rotate-delta", Help: "Rebuild the delta CRLs.", Answers: engine.Answers{engine.Read: rotated{}, engine.Update: rotated{}}, Read: m.rotateDelta, Write: m.rotateDelta},
	}
}

func (c *crlConfig) describe() map[string]any {
	entries := c.MaxEntries
	if entries == 0 {
		entries = crlEntries
	}
	data := map[string]any{"expiry": short(c.lives()), "disable": c.Disable, "ocsp_disable": c.OCSPDisable, "ocsp_expiry": short(c.ocspValidity()), "auto_rebuild": c.AutoRebuild,
		"auto_rebuild_grace_period": short(orDefault(c.Grace, crlGrace)), "enable_delta": c.Delta, "delta_rebuild_interval": short(orDefault(c.DeltaEvery, deltaEvery)), "cross_cluster_revocation": false,
		"unified_crl": false, "unified_crl_on_existing_paths": false, "max_crl_entries": entries}
	for name, text := range c.Written {
		if d, err := engine.ParseDuration(text); err == nil && short(d) == data[name] { // not if fractions of a second were dropped
			data[name] = text
		}
	}
	return data
}

// short is a duration as people write it: 72h, not 72h0m0s.
func short(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}

func (m *revocationLists) readCRLConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := m.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.CRL.describe()}, nil
}

func (m *revocationLists) writeCRLConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := configure(ctx, req.Storage, func(c *config) error { return c.CRL.edit(req.Data) })
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: c.CRL.describe()}, m.renewAll(ctx, req, c)
}

// edit sets what d gives.
func (c *crlConfig) edit(d engine.Data) error {
	for _, name := range []string{"cross_cluster_revocation", "unified_crl", "unified_crl_on_existing_paths"} {
		if d.Bool(name) {
			return engine.Invalidf("%s cannot be enabled: all nodes form a single cluster, so the CRLs already contain every revocation", name)
		}
	}
	for name, at := range map[string]*bool{"disable": &c.Disable, "ocsp_disable": &c.OCSPDisable, "auto_rebuild": &c.AutoRebuild, "enable_delta": &c.Delta} {
		if d.Has(name) {
			*at = d.Bool(name)
		}
	}
	if err := c.editDurations(d); err != nil {
		return err
	}
	if d.Has("max_crl_entries") {
		if c.MaxEntries = d.Int("max_crl_entries"); c.MaxEntries < -1 {
			return engine.Invalidf("max_crl_entries must be a positive number, 0 for the default limit, or -1 for no limit")
		}
	}
	if c.AutoRebuild && orDefault(c.Grace, crlGrace) >= c.lives() {
		return engine.Invalidf("auto_rebuild_grace_period (%s) must be shorter than expiry (%s), or every new CRL would need rebuilding immediately", orDefault(c.Grace, crlGrace), c.lives())
	}
	return c.checkDelta()
}

// editDurations sets the durations that d gives, and remembers how they were written.
func (c *crlConfig) editDurations(d engine.Data) error {
	var ocsp int64
	for name, at := range map[string]*int64{"expiry": &c.Expiry, "auto_rebuild_grace_period": &c.Grace, "delta_rebuild_interval": &c.DeltaEvery, "ocsp_expiry": &ocsp} {
		text := strings.TrimSpace(d.String(name))
		if text == "" {
			continue
		}
		value, err := engine.ParseDuration(text)
		*at = int64(value / time.Second)
		switch {
		case err != nil || value < 0:
			return engine.Invalidf("%s must be a duration, such as 72h", name)
		case at == &ocsp:
			c.OCSPExpiry = &ocsp
		case *at < 1:
			return engine.Invalidf("%s must be a second or more", name)
		}
		if c.Written == nil {
			c.Written = map[string]string{}
		}
		c.Written[name] = text
	}
	return nil
}

func (m *revocationLists) rotate(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := m.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"success": true}}, m.renewAll(ctx, req, c)
}

// authorities are those of c whose keys are here.
func (m *issuerStore) authorities(ctx context.Context, v storage.View, c *config) ([]string, error) {
	var out []string
	for n := range c.Issuers {
		if c.Issuers[n].Key == "" {
			continue
		}
		i, err := m.load(ctx, v, &c.Issuers[n])
		if err != nil {
			return nil, err
		}
		if a := i.authority(); !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out, nil
}

// listAll begins the lists of those authorities of c that have none.
func (m *revocationLists) listAll(ctx context.Context, req *engine.Request, c *config) error {
	all, err := m.issuers.authorities(ctx, req.Storage, c)
	for _, a := range all {
		if version, verr := req.Storage.Version(ctx, crlPrefix+a); verr != nil {
			return verr
		} else if version == 0 {
			err = renew(ctx, req, c, a, true)
		}
	}
	return err
}

// renewAll makes new lists of all authorities of c.
func (m *revocationLists) renewAll(ctx context.Context, req *engine.Request, c *config) error {
	all, err := m.issuers.authorities(ctx, req.Storage, c)
	for _, a := range all {
		if err := renew(ctx, req, c, a, true); err != nil {
			return err
		}
	}
	return err
}

// renew has an authority go on to its next list. A revocation leaves the place in the
// due index as it is (again is false): it is looked at when it comes.
func renew(ctx context.Context, req *engine.Request, c *config, authority string, again bool) error {
	var s listState
	if _, err := storage.GetJSON(ctx, req.Storage, crlPrefix+authority, &s); err != nil {
		return err
	}
	s.Number, s.Made = s.next(), time.Now().Unix()
	if again || s.Due == 0 {
		s.schedule(req, c, authority)
	}
	return storage.PutJSON(req.Storage, crlPrefix+authority, &s)
}

// schedule puts the renewal of the list into the due index.
func (s *listState) schedule(req *engine.Request, c *config, authority string) {
	if s.Due != 0 {
		req.Due.Remove(s.Due, dueCRL+authority)
	}
	s.Due = time.Unix(s.Made, 0).Add(c.CRL.renewed()).Unix()
	req.Due.Add(s.Due, dueCRL+authority)
}

// expireList renews the list of an authority, whose time at has come.
func (m *revocationLists) expireList(ctx context.Context, req *engine.Request, at int64, authority string) error {
	c, err := m.configs.settings(ctx, req.Storage)
	if err != nil {
		return err
	}
	var s listState
	if _, err := storage.GetJSON(ctx, req.Storage, crlPrefix+authority, &s); err != nil || s.Due == 0 || s.Due > at {
		return err // it stands in the index for another time, or there is none
	}
	all, err := m.issuers.authorities(ctx, req.Storage, c)
	if err != nil {
		return err
	}
	s.Due = 0
	if slices.Contains(all, authority) {
		if now := time.Now().Unix(); time.Unix(s.Made, 0).Add(c.CRL.renewed()).Unix() <= now {
			s.Number, s.Made = s.next(), now
		}
		s.schedule(req, c, authority)
	}
	return storage.PutJSON(req.Storage, crlPrefix+authority, &s)
}

// list is the list of certificates that the authority of i has revoked, or its delta
// list, signed; nil if i cannot sign it. Without enable_delta the delta CRL is empty.
func (m *revocationLists) list(ctx context.Context, v storage.View, i *issuer, delta bool) ([]byte, error) {
	c, err := m.configs.settings(ctx, v)
	if err != nil || i.Key == "" || !slices.Contains(i.Usage, useCRL) {
		return nil, err
	}
	authority := i.authority()
	var s listState
	if _, err := storage.GetJSON(ctx, v, crlPrefix+authority, &s); err != nil {
		return nil, err
	}
	settings, err := v.Version(ctx, configPlace)
	if err != nil {
		return nil, err
	}
	want := madeList{span: s.span(delta), config: settings, issuer: i.ID}
	found, _ := m.made.LoadOrStore(fmt.Sprint(authority, delta), new(madeLists))
	lists := found.(*madeLists)
	if l := lists.last.Load(); l.is(want) {
		return l.der, nil
	}
	if !lists.making.TryLock() {
		// A long list takes a while to make. With auto_rebuild nobody counts on the latest, so the last one does meanwhile.
		if l := lists.last.Load(); !delta && c.CRL.AutoRebuild && l.was(want) && time.Since(time.Unix(l.span.made, 0)) < c.CRL.lives() {
			return l.der, nil
		}
		lists.making.Lock()
	}
	defer lists.making.Unlock()
	if l := lists.last.Load(); l.is(want) {
		return l.der, nil
	}
	if want.der, err = m.makeList(ctx, v, i, &s, delta); err != nil {
		return nil, err
	}
	if _, err := v.Version(ctx, crlPrefix+authority); err != nil { // another list has begun meanwhile: the request runs again
		return nil, err
	}
	lists.last.Store(&want)
	return want.der, nil
}

// is says whether l is the list that is wanted.
func (l *madeList) is(want madeList) bool { return l.was(want) && l.span == want.span }

// was says whether l is that list, or one before it.
func (l *madeList) was(want madeList) bool {
	return l != nil && l.config == want.config && l.issuer == want.issuer
}

// makeList makes the list that the authority of i is at, as s says.
func (m *revocationLists) makeList(ctx context.Context, v storage.View, i *issuer, s *listState, delta bool) ([]byte, error) {
	c, err := m.configs.settings(ctx, v)
	if err != nil {
		return nil, err
	}
	is := s.span(delta)
	t := &x509.RevocationList{Number: big.NewInt(is.number), ThisUpdate: time.Unix(is.made, 0).UTC(), NextUpdate: time.Unix(s.Made, 0).UTC().Add(c.CRL.lives())}
	if delta {
		t.ExtraExtensions = []pkix.Extension{deltaIndicator(is.after)}
	} else if t.ExtraExtensions, err = c.freshestCRLExtension(i); err != nil {
		return nil, err
	}
	if !c.CRL.Disable {
		if t.RevokedCertificateEntries, err = listed(ctx, v, i.authority(), is, c.CRL.MaxEntries); err != nil {
			return nil, err
		}
	}
	return m.signList(ctx, v, i, t)
}

// signList has i sign a list of revoked certificates.
func (m *revocationLists) signList(ctx context.Context, v storage.View, i *issuer, t *x509.RevocationList) ([]byte, error) {
	k, err := m.keys.key(ctx, v, i.Key)
	if err != nil {
		return nil, err
	}
	if t.SignatureAlgorithm, err = parseAlgorithm(i.Algorithm, k.Public()); err != nil {
		return nil, err
	}
	signer := *i.cert
	if len(signer.SubjectKeyId) == 0 {
		if signer.SubjectKeyId, err = keyID(signer.PublicKey); err != nil {
			return nil, err
		}
	}
	signer.KeyUsage |= x509.KeyUsageCRLSign // one without key usages may sign all: RFC 5280, 4.2.1.3
	der, err := x509.CreateRevocationList(rand.Reader, t, &signer, k.Signer)
	if err != nil {
		return nil, fmt.Errorf("pki: sign CRL: %w", err)
	}
	return der, nil
}

// listed are the entries of a list, at most so many (0: the usual limit, -1: none).
func listed(ctx context.Context, v storage.View, authority string, is span, most int64) (out []x509.RevocationListEntry, err error) {
	if most == 0 {
		most = crlEntries
	}
	prefix := listedPrefix + authority + "/"
	for k, err := range v.Keys(ctx, prefix, fmt.Sprintf("%s%016x", prefix, is.after+1)) {
		if err != nil {
			return nil, err
		}
		from, serial, at, err := parseListed(k[len(prefix):])
		if err != nil {
			return nil, err
		}
		if from > is.number {
			break
		}
		if most >= 0 && int64(len(out)) == most {
			return nil, engine.Errorf(engine.Internal, "more than %d certificates are revoked: raise max_crl_entries at config/crl, or run tidy to remove the expired certificates", most)
		}
		out = append(out, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: time.Unix(at, 0).UTC()})
	}
	return out, nil
}

// listedKey is the key, below its authority's, of a revocation.
func listedKey(authority string, from int64, serial string, at int64) string {
	return fmt.Sprintf("%s%s/%016x/%s-%x", listedPrefix, authority, from, serial, at)
}

// parseListed reads what listedKey has put after the authority.
func parseListed(key string) (from int64, serial *big.Int, at int64, err error) {
	number, rest, ok := strings.Cut(key, "/")
	digits, when, ok2 := strings.Cut(rest, "-")
	from, err1 := strconv.ParseInt(number, 16, 64)
	raw, err2 := hex.DecodeString(digits)
	at, err3 := strconv.ParseInt(when, 16, 64)
	if !ok || !ok2 || err1 != nil || err2 != nil || err3 != nil {
		return 0, nil, 0, fmt.Errorf("pki: malformed storage key %q for a revoked certificate", key)
	}
	return from, new(big.Int).SetBytes(raw), at, nil
}
