package liveimport

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

// copyCRL copies a CRL of a cert auth method. It returns true only if the copy revokes the same certificates as the original.
// It returns false if the old server fetches the CRL from a URL.
func (m *mount) copyCRL(ctx context.Context, apiPath string, data map[string]any) (bool, error) {
	serials := asMap(data["serials"])
	dstData, err := read(ctx, m.to, apiPath)
	if isFatal(err) {
		return false, err
	}
	if dstData == nil || !cli.SameJSON(dstData["serials"], serials) {
		if err := m.writeCRL(ctx, apiPath, serials); err != nil {
			m.alert(apiPath, "not copied: "+summarizeError(err))
			return false, nil
		}
	}
	m.saveState(apiPath, stateOf(serials))

	if asString(asMap(data["cdp"])["url"]) != "" {
		m.alert(apiPath, "the new server does not fetch CRLs from a URL. "+
			"On the old server, upload the CRL in place of its URL, and then run this command again. "+
			"Repeat this whenever the CRL changes")
		return false, nil
	}
	return true, nil
}

func (m *mount) writeCRL(ctx context.Context, apiPath string, serials map[string]any) error {
	crl, err := buildCRL(serials)
	if err != nil {
		return err
	}

	return m.write(ctx, apiPath, map[string]any{"crl": crl})
}

// buildCRL returns a PEM CRL with these decimal serial numbers. The CRL must be rebuilt because the old server stores only the
// serial numbers. A throwaway key signs the CRL, because the new server does not check the signature.
func buildCRL(serials map[string]any) (string, error) {
	now := time.Now()
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now, NextUpdate: now}
	for digits := range serials {
		n, ok := new(big.Int).SetString(digits, 10)
		if !ok {
			return "", fmt.Errorf("the serial number %q is not decimal", digits)
		}
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{
			SerialNumber:   n,
			RevocationTime: now,
		})
	}

	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return "", err
	}

	issuer := &x509.Certificate{KeyUsage: x509.KeyUsageCRLSign, SubjectKeyId: []byte{1}}
	der, err := x509.CreateRevocationList(rand.Reader, list, issuer, key)
	return string(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})), err
}
