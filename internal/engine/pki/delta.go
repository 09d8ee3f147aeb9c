package pki

import (
	"context"
	"crypto/x509/pkix"
	"encoding/asn1"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// A delta CRL lists the revocations since the last complete CRL. Both are built from the same keys: see listedPrefix.

func (c *crlConfig) checkDelta() error {
	switch {
	case c.Delta && !c.AutoRebuild:
		return engine.Invalidf("enable_delta needs auto_rebuild=true: without auto_rebuild, " +
			"every revocation rebuilds the complete CRL immediately, so a delta CRL would always be empty")
	case c.Delta && orDefault(c.DeltaEvery, deltaEvery) >= c.lives():
		return engine.Invalidf("delta_rebuild_interval (%s) must be shorter than expiry (%s)",
			orDefault(c.DeltaEvery, deltaEvery), c.lives())
	}
	return nil
}

// scheduleDelta schedules a delta CRL after a revocation, unless one is already scheduled.
func (s *listState) scheduleDelta(req *engine.Request, c *config, authority string) error {
	if !c.CRL.Delta || s.DeltaDue != 0 {
		return nil
	}

	s.DeltaDue = time.Now().Add(orDefault(c.CRL.DeltaEvery, deltaEvery)).Unix()
	req.Due.Add(s.DeltaDue, dueDelta+authority)
	return storage.PutJSON(req.Storage, crlPrefix+authority, s)
}

// advanceDeltaIfDue advances a CA's delta CRL when it is due.
func advanceDeltaIfDue(ctx context.Context, req *engine.Request, at int64, authority string) error {
	var s listState
	if _, err := storage.GetJSON(ctx, req.Storage, crlPrefix+authority, &s); err != nil {
		return err
	}
	if s.DeltaDue == 0 || s.DeltaDue > at {
		return nil
	}

	s.advanceDelta()
	return storage.PutJSON(req.Storage, crlPrefix+authority, &s)
}

// advanceDelta gives the delta CRL the next number, and clears its due time.
func (s *listState) advanceDelta() {
	s.Delta = s.next()
	s.DeltaMade = time.Now().Unix()
	s.DeltaDue = 0
}

func (m *revocationLists) rotateDelta(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := m.configs.settings(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	if !c.CRL.Delta {
		const off = "Delta CRLs are off, so nothing was rebuilt. " +
			"To turn them on, set enable_delta=true and auto_rebuild=true at config/crl."
		return &engine.Response{Data: map[string]any{"success": true}, Warnings: []string{off}}, nil
	}

	all, err := m.issuers.authorities(ctx, req.Storage, c)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		var s listState
		if _, err := storage.GetJSON(ctx, req.Storage, crlPrefix+a, &s); err != nil {
			return nil, err
		}

		if s.DeltaDue != 0 {
			req.Due.Remove(s.DeltaDue, dueDelta+a)
		}
		s.advanceDelta()
		if err := storage.PutJSON(req.Storage, crlPrefix+a, &s); err != nil {
			return nil, err
		}
	}

	return &engine.Response{Data: map[string]any{"success": true}}, nil
}

// deltaIndicator marks a CRL as a delta to CRL number base (RFC 5280, 5.2.4).
func deltaIndicator(base int64) pkix.Extension {
	value, _ := asn1.Marshal(base) // a number always encodes
	return pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 27}, Critical: true, Value: value}
}

// freshestCRLExtension returns the extension that points from i's complete CRL to its delta CRLs, if their URLs are configured.
func (c *config) freshestCRLExtension(i *issuer) ([]pkix.Extension, error) {
	urls, err := c.urlsOf(i)
	if err != nil {
		return nil, nil // the CRL is usable without the extension, so ignore a URL template error
	}
	if len(urls.Delta) == 0 || !c.CRL.Delta {
		return nil, nil
	}

	ext, err := freshestCRL(urls.Delta)
	return []pkix.Extension{ext}, err
}

// freshestCRL encodes the URLs of delta CRLs (RFC 5280, 4.2.1.15).
func freshestCRL(urls []string) (pkix.Extension, error) {
	type name struct {
		Full []asn1.RawValue `asn1:"tag:0"`
	}
	type point struct {
		Name name `asn1:"tag:0"`
	}

	points := make([]point, len(urls))
	for n, url := range urls {
		points[n].Name.Full = []asn1.RawValue{{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(url)}}
	}

	value, err := asn1.Marshal(points)
	if err != nil {
		return pkix.Extension{}, fmt.Errorf("pki: encode delta CRL URLs: %w", err)
	}
	return pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 46}, Value: value}, nil
}
