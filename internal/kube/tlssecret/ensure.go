// Package tlssecret owns the two Kubernetes Secrets from which a server's listeners get their TLS: a certificate with its key, and, apart from it,
// the certificate authority that issues it. It makes and renews both; it never replaces what somebody else has made, and serves nothing.
package tlssecret

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/x509"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/kube"
)

// Keys of the Secrets. The first three are of type kubernetes.io/tls, in NAME; NAME-ca holds all authorities under caKey, and their keys.
const (
	certKey   = "tls.crt"
	keyKey    = "tls.key"
	caKey     = "ca.crt"
	caKeysKey = "ca.key"
)

// label says that this package has made a Secret, and may change it.
const label, labelValue = "app.kubernetes.io/managed-by", "strongroom-tls"

// attempts bounds how often a run begins again because another one was faster.
const attempts = 10

// Store keeps Secrets; *kube.Client is one.
type Store interface {
	Secret(ctx context.Context, namespace, name string) (*kube.Secret, error)
	PutSecret(ctx context.Context, s *kube.Secret) error
}

// Request says what there is to be.
type Request struct {
	Namespace, Name string
	Names           Names
	Valid           time.Duration // of a certificate
	RenewBefore     time.Duration // its end
	Force           bool          // renew even if it is good
	Built           time.Time     // when this binary was built, or zero

	KeepInKit bool   // exchange the CA with the recovery kit
	KitCA     string // the kit's KitKey, if it has one
}

// Result is what there is.
type Result struct {
	Cert    *x509.Certificate
	Reason  string // why it was made anew; "": it was good and stays
	Trusted int    // authorities in ca.crt
}

// ErrForeign: the Secret is there, and this program did not make it.
var ErrForeign = errors.New("tlssecret: the Secret already exists and was not created by this command: choose another name")

// Ensure makes the Secrets of r true, and does nothing if they are. Several may do so at once: the API server's versions decide, and who is late
// begins again. A new CA is published in ca.crt long before it issues anything, so that whoever copies ca.crt from time to time
// trusts it by then.
func Ensure(ctx context.Context, store Store, r Request) (Result, error) {
	var err error
	for attempt := range attempts {
		var out Result
		if out, err = ensure(ctx, store, r, time.Now()); !errors.Is(err, kube.ErrConflict) {
			return out, err
		}
		delay := timing.Backoff(min(attempt, 5), rand.N(100*time.Millisecond), timing.NoLimit)
		if !timing.Sleep(ctx, delay) {
			return Result{}, ctx.Err()
		}
	}
	return Result{}, fmt.Errorf("tlssecret: another client keeps changing the Secret: %w", err)
}

func ensure(ctx context.Context, store Store, r Request, now time.Time) (Result, error) {
	if now.Before(r.validFrom()) {
		return Result{}, fmt.Errorf("%w: it says %s, which is before this binary was built. Set the clock, and run this again",
			ErrClock, now.UTC().Format(time.DateOnly))
	}

	leaf, err := own(ctx, store, r.Namespace, r.Name, "kubernetes.io/tls")
	if err != nil {
		return Result{}, err
	}

	if r.KeepInKit {
		if err := restoreFromKit(ctx, store, r); err != nil {
			return Result{}, err
		}
	}
	authorities, err := ensureAuthorities(ctx, store, r, now)
	if err != nil {
		return Result{}, err
	}
	if r.KeepInKit {
		if err := exportForKit(ctx, store, r, authorities); err != nil {
			return Result{}, err
		}
	}

	trusted := trustedCAs(leaf, authorities)
	out := Result{Trusted: len(trusted)}
	bundle := certPEM(trusted...)
	if out.Cert, out.Reason = judge(leaf, authorities, r, now); out.Reason == "" && bytes.Equal(bundle, leaf.Data[caKey]) {
		return out, nil
	}
	leaf.Data[caKey] = bundle
	if out.Reason != "" {
		var key *ecdsa.PrivateKey
		if out.Cert, key, err = issuer(authorities, r, now).issue(r, now, r.validUntil(now, out.Cert)); err != nil {
			return Result{}, err
		}
		leaf.Data[certKey] = certPEM(out.Cert)
		if leaf.Data[keyKey], err = keyPEM(key); err != nil {
			return Result{}, err
		}
	}
	return out, store.PutSecret(ctx, leaf)
}

// own reads a Secret of this package's, or begins a new one.
func own(ctx context.Context, store Store, namespace, name, kind string) (*kube.Secret, error) {
	s, err := store.Secret(ctx, namespace, name)
	switch {
	case errors.Is(err, kube.ErrNotFound):
		return &kube.Secret{Namespace: namespace, Name: name, Type: kind, Labels: map[string]string{label: labelValue}, Data: map[string][]byte{}}, nil
	case err != nil:
		return nil, err
	case s.Labels[label] != labelValue:
		return nil, fmt.Errorf("%w: %s/%s", ErrForeign, namespace, name)
	}
	if s.Data == nil {
		s.Data = map[string][]byte{}
	}
	return s, nil
}

// judge is the certificate in leaf, and why it has to be made anew.
func judge(leaf *kube.Secret, authorities []*authority, r Request, now time.Time) (*x509.Certificate, string) {
	certs, _, err := parse(leaf.Data[certKey])
	if len(leaf.Data[certKey]) == 0 {
		return nil, "no certificate existed"
	}
	_, keys, keyErr := parse(leaf.Data[keyKey])
	if err != nil || keyErr != nil || len(certs) != 1 || len(keys) != 1 || !keys[0].PublicKey.Equal(certs[0].PublicKey) {
		return nil, "the old certificate was damaged"
	}
	c := certs[0]
	switch i := issuerIndex(authorities, c); {
	case i < 0:
		return c, "the old certificate's CA no longer exists"
	case i > 0 && !authorities[i-1].needsSuccessor(r, now): // the clock was years ahead
		return c, "the old certificate's CA was used too early"
	case now.Before(c.NotBefore):
		return c, "the old certificate is not valid before " + c.NotBefore.UTC().Format(time.DateOnly)
	case c.NotAfter.Sub(c.NotBefore) > r.maxSpan()+skew:
		return c, "the old certificate is valid for too long"
	case !r.Names.covers(c):
		return c, "the DNS names or IP addresses have changed"
	case !now.Before(c.NotAfter.Add(-r.RenewBefore)):
		return c, "the old certificate expires on " + c.NotAfter.UTC().Format(time.DateOnly)
	case r.Force:
		return c, "requested with -force"
	}
	return c, ""
}

// trustedCAs returns the content of ca.crt. A CA whose key was deleted stays until the run after the one that replaces its
// certificate, because the servers take a minute to load the new one.
func trustedCAs(leaf *kube.Secret, authorities []*authority) (trusted []*x509.Certificate) {
	for _, a := range authorities {
		trusted = append(trusted, a.cert)
	}

	served, _, _ := parse(leaf.Data[certKey])
	if len(served) == 0 || issuerIndex(authorities, served[0]) >= 0 {
		return trusted
	}

	before, _, _ := parse(leaf.Data[caKey])
	for _, ca := range before {
		if served[0].CheckSignatureFrom(ca) == nil {
			trusted = append(trusted, ca)
		}
	}
	return trusted
}

// issuerIndex returns the position of cert's issuer, or -1.
func issuerIndex(all []*authority, cert *x509.Certificate) int {
	return slices.IndexFunc(all, func(a *authority) bool { return cert.CheckSignatureFrom(a.cert) == nil })
}

// ensureAuthorities returns the CAs, oldest first. The last one is valid for long enough.
func ensureAuthorities(ctx context.Context, store Store, r Request, now time.Time) ([]*authority, error) {
	s, err := own(ctx, store, r.Namespace, r.Name+"-ca", "Opaque")
	if err != nil {
		return nil, err
	}

	certs, _, err := parse(s.Data[caKey])
	_, keys, keyErr := parse(s.Data[caKeysKey])
	if err = errors.Join(err, keyErr); err != nil || len(certs) != len(keys) {
		return nil, fmt.Errorf("tlssecret: the Secret %s/%s is damaged. If you have a copy, apply it. "+
			"Otherwise delete it so that a new CA is created, then give clients the new ca.crt from the Secret %s",
			r.Namespace, s.Name, r.Name)
	}

	// Years without a run look the same as a clock that is years ahead, and only a person can tell them apart.
	hasValidCA := slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return now.Before(c.NotAfter) })
	if len(certs) > 0 && !hasValidCA {
		return nil, fmt.Errorf("%w: it says %s, when every CA in the Secret %s/%s has expired. Check the clock first. "+
			"Only if it is right, delete that Secret so that a new CA is created, then give clients the new ca.crt",
			ErrClock, now.UTC().Format(time.DateOnly), r.Namespace, s.Name)
	}

	var all []*authority
	for i, c := range certs {
		isLongExpired := now.Sub(c.NotAfter) > caKept*r.Valid
		if isLongExpired || !keys[i].PublicKey.Equal(c.PublicKey) {
			continue
		}

		a := &authority{c, keys[i]}
		if now.Before(c.NotBefore) { // it was created, without backdating, while the clock was ahead
			if a, err = a.backdate(r.validFrom()); err != nil {
				return nil, err
			}
		}
		all = append(all, a)
	}

	if len(all) == 0 || all[len(all)-1].needsSuccessor(r, now) {
		next, err := newAuthority(r.Namespace+"/"+r.Name+" CA", r.validFrom(), now.Add(caLives*min(r.Valid, math.MaxInt64/caLives)))
		if err != nil {
			return nil, err
		}
		all = append(all, next)
	}

	if slices.EqualFunc(all, certs, func(a *authority, c *x509.Certificate) bool { return a.cert.Equal(c) }) {
		return all, nil
	}
	return all, putAuthorities(ctx, store, s, all)
}

func (a *authority) needsSuccessor(r Request, now time.Time) bool {
	return a.cert.NotAfter.Sub(now) < caSpare*r.Valid
}

func putAuthorities(ctx context.Context, store Store, s *kube.Secret, all []*authority) error {
	s.Data[caKey], s.Data[caKeysKey] = nil, nil
	for _, a := range all {
		key, err := keyPEM(a.key)
		if err != nil {
			return err
		}
		s.Data[caKey] = append(s.Data[caKey], certPEM(a.cert)...)
		s.Data[caKeysKey] = append(s.Data[caKeysKey], key...)
	}
	return store.PutSecret(ctx, s)
}

// issuer returns the oldest CA that outlives a new certificate, because most clients trust that one.
func issuer(all []*authority, r Request, now time.Time) *authority {
	for _, a := range all {
		if a.cert.NotAfter.Sub(now) >= r.Valid {
			return a
		}
	}
	return all[len(all)-1]
}
