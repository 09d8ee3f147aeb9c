package pki

import (
	"context"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"math"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
)

// oldIssuer is an issuer as the old server stores it.
type oldIssuer struct {
	ID          string   `json:"id"`
	Name        string   `json:"name"`
	Key         string   `json:"key_id"`
	Certificate string   `json:"certificate"` // PEM
	Chain       []string `json:"ca_chain"`    // PEM
	ManualChain []string `json:"manual_chain"`
	Outlive     int      `json:"not_after_behavior"`
	Usage       int      `json:"usage"` // bits
	Algorithm   int      `json:"revocation_signature_algorithm"`
	Revoked     int64    `json:"revocation_time"`
	URLs        urls     `json:"aia_uris"`
}

// Import implements mountimport.Importer. Issuers and roles come first, because ACME settings and certificates refer to them.
func (b *backend) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	// Skip Vault's tidy status, its migration status, and the data that this server rebuilds.
	skipped := []string{
		"ca", "crl", "delta-crl", "delta-wal/", "unified-crls/", "unified-delta-wal/",
		"tidy-status", "config/auto-tidy-last-run", "config/legacyMigrationBundleLog",
	}
	for _, prefix := range skipped {
		if err := from.Skip(prefix); err != nil {
			return err
		}
	}

	if err := checkMigrated(from); err != nil {
		return err
	}
	cas, err := b.importIssuers(ctx, from, into)
	if err != nil {
		return err
	}

	dropVersion := func(r mountimport.Record) mountimport.Record { return r.Drop("version") }
	for _, key := range []string{"urls", "config/cluster", "config/crl"} {
		if err := mountimport.Write(ctx, from, into, key, "config/"+path.Base(key), dropVersion); err != nil {
			return err
		}
	}
	if err := mountimport.Write(ctx, from, into, "config/auto-tidy", "config/auto-tidy", convertAutoTidy); err != nil {
		return err
	}

	err = mountimport.EachRecord(ctx, from, "role/", func(name string, r mountimport.Record) error {
		if !r.IsBlank("allow_token_displayname") {
			into.ReportLoss("roles/"+name, "allow_token_displayname is not supported, "+
				"so the role does not allow names based on the token's display name: use allowed_domains_template instead")
		}
		return into.Write(ctx, "roles/"+name, convertRole(r.Drop("allow_token_displayname")))
	})
	if err != nil {
		return err
	}

	if err := importACME(ctx, from, into); err != nil {
		return err
	}
	return cas.importCertificates(ctx, from, into)
}

// checkMigrated skips the mount if its CA exists only in the format before Vault 1.11.
// config/ca_bundle alone does not show that, because Vault keeps it after the migration.
func checkMigrated(from mountimport.Source) error {
	bundle, err := from.Get("config/ca_bundle")
	if err != nil {
		return err
	}
	defer clear(bundle)

	log, err := from.Get("config/legacyMigrationBundleLog")
	if err != nil {
		return err
	}
	if bundle != nil && log == nil {
		return mountimport.WithholdMount("its CA is stored in the format that Vault used before 1.11: upgrade the old server first")
	}
	return from.Skip("config/ca_bundle")
}

// convertAutoTidy converts the auto-tidy settings. It drops the settings that only affect Vault's metrics.
func convertAutoTidy(r mountimport.Record) mountimport.Record {
	hasTask := !r.IsBlank("tidy_cert_store") || !r.IsBlank("tidy_revoked_certs") || !r.IsBlank("tidy_expired_issuers")
	for name := range inertTidySettings() {
		if strings.HasPrefix(name, "tidy_") && !r.IsBlank(name) {
			hasTask = true
		}
	}
	if !hasTask {
		r.Set("enabled", false) // writeAutoTidy refuses a schedule without a task
	}

	for _, name := range []string{"safety_buffer", "issuer_safety_buffer", "interval_duration"} {
		if r.IsBlank(name) { // the Vault version that wrote the record did not have this setting
			r.Drop(name)
		}
	}
	return r.Drop("maintain_stored_certificate_counts", "publish_stored_certificate_count_metrics")
}

func convertRole(r mountimport.Record) mountimport.Record {
	r.Drop("not_before_bound") // a request can never set not_before here
	if r.Text("not_after_bound") == "permit" {
		r.Drop("not_after_bound")
	}

	var networks []net.IPNet // in any other form, the route validates the value
	if json.Unmarshal(r["allowed_ip_sans_cidr"], &networks) == nil {
		var ranges []string
		for _, network := range networks {
			ranges = append(ranges, network.String())
		}
		r.Set("allowed_ip_sans_cidr", ranges)
	}

	if !r.IsBlank("ttl_duration") {
		r.Drop("ttl")
	}
	if !r.IsBlank("max_ttl_duration") {
		r.Drop("max_ttl")
	}
	for _, name := range []string{"ttl", "max_ttl", "not_after"} {
		if r.IsBlank(name) {
			r.Drop(name)
		}
	}

	return r.Rename(
		"issuer", "issuer_ref",
		"allowed_domains_list", "allowed_domains",
		"key_usage_list", "key_usage",
		"extended_key_usage_list", "ext_key_usage",
		"ou_list", "ou",
		"organization_list", "organization",
		"ttl_duration", "ttl",
		"max_ttl_duration", "max_ttl")
}

// importedCA is an imported issuer. name identifies its CA in the records of certificates and revocations.
type importedCA struct {
	name   string
	cert   *x509.Certificate
	issuer string   // ID
	chain  []string // the PEM chain that the old server returned; nil if the issuer has a manual_chain
}

type importedCAs []importedCA

// issuersOf converts a PEM chain to issuer IDs. It skips certificates that were not imported as issuers.
func (all importedCAs) issuersOf(chain []string) (ids []string) {
	for _, text := range chain {
		block, _ := pem.Decode([]byte(text))
		if block == nil {
			continue
		}
		n := slices.IndexFunc(all, func(ca importedCA) bool { return slices.Equal(ca.cert.Raw, block.Bytes) })
		if n >= 0 {
			ids = append(ids, all[n].issuer)
		}
	}
	return ids
}

func (c *config) importKeys(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	return mountimport.EachRecord(ctx, from, "config/key/", func(id string, r mountimport.Record) error {
		block, _ := pem.Decode([]byte(r.Text("private_key")))
		if block == nil {
			into.ReportLoss("key/"+id, "not imported: this is a managed key, which stays in its external device or service. "+
				"Issuers that use this key cannot sign")
			return nil
		}
		signer, err := parsePrivate(block.Bytes)
		if err != nil {
			into.ReportLoss("key/"+id, err.Error())
			return nil
		}

		keyFingerprint, err := fingerprint(signer.Public())
		if err != nil {
			return err
		}
		der, err := x509.MarshalPKCS8PrivateKey(signer)
		if err != nil {
			return err
		}

		c.Keys = append(c.Keys, keyEntry{ID: id, Name: r.Text("name"), Type: kindOf(signer.Public()).name, Print: keyFingerprint})
		return into.Do(ctx, func(_ context.Context, req *engine.Request) error {
			req.Storage.Put(keyPrefix+id, der)
			return nil
		})
	})
}

// importIssuers imports the keys and issuers, and records which key and issuer are the defaults.
func (b *backend) importIssuers(ctx context.Context, from mountimport.Source, into mountimport.Target) (all importedCAs, err error) {
	c := &config{}
	if err := c.importKeys(ctx, from, into); err != nil {
		return nil, err
	}

	for key, err := range from.Keys("config/issuer/") {
		if err != nil {
			return nil, err
		}
		value, err := from.Get(key)
		if err != nil {
			return nil, err
		}
		var old oldIssuer
		if json.Unmarshal(value, &old) != nil {
			return nil, mountimport.Malformed("the stored issuer at %s", key)
		}

		e, r, err := old.convert(c)
		if err != nil {
			into.ReportLoss("issuer/"+old.ID, err.Error())
			continue
		}
		if len(old.ManualChain) > 0 {
			old.Chain = nil
		}

		c.Issuers = append(c.Issuers, e)
		all = append(all, importedCA{name: r.authority(), cert: r.cert, issuer: e.ID, chain: old.Chain})
		err = into.Do(ctx, func(_ context.Context, req *engine.Request) error {
			return storage.PutJSON(req.Storage, issuerPrefix+e.ID, r)
		})
		if err != nil {
			return nil, err
		}
	}

	for n, ca := range all {
		c.Issuers[n].Imported = all.issuersOf(ca.chain)
	}
	if err := c.importDefaults(from); err != nil {
		return nil, err
	}

	return all, into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
		if err := b.issuerStore.rechain(ctx, req.Storage, c); err != nil {
			return err
		}
		return storage.PutJSON(req.Storage, configPlace, c)
	})
}

func (old *oldIssuer) convert(c *config) (issuerEntry, *issuerRecord, error) {
	block, _ := pem.Decode([]byte(old.Certificate))
	if block == nil {
		return issuerEntry{}, nil, engine.Invalidf("its certificate is not in PEM format")
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return issuerEntry{}, nil, engine.Invalidf("its certificate is malformed: %v", err)
	}
	keyFingerprint, err := fingerprint(cert.PublicKey)
	if err != nil {
		return issuerEntry{}, nil, err
	}

	e := issuerEntry{ID: old.ID, Name: old.Name, Print: keyFingerprint, Chain: []string{old.ID}}
	if k := c.key(old.Key); k != nil {
		e.Key = k.ID
	}

	r := &issuerRecord{
		Certificate: cert.Raw,
		ManualChain: old.ManualChain,
		Usage:       []string{readOnly},
		URLs:        old.URLs,
		Revoked:     old.Revoked,
		cert:        cert,
		pem:         pemText("CERTIFICATE", cert.Raw),
	}

	// The old server stores the behavior as an index, and the usages as bits 1 to 3.
	behaviors := []string{outliveErr, outliveTruncate, outlivePermit, outliveAlways}
	r.Outlive = behaviors[min(max(old.Outlive, 0), len(behaviors)-1)]
	for i, usage := range []string{useIssuing, useCRL, useOCSP} {
		if old.Usage&(2<<i) != 0 {
			r.Usage = append(r.Usage, usage)
		}
	}

	name := algorithmName(x509.SignatureAlgorithm(old.Algorithm))
	if _, err := parseAlgorithm(name, cert.PublicKey); err == nil {
		r.Algorithm = name
	}
	return e, r, nil
}

func (c *config) importDefaults(from mountimport.Source) error {
	for key, to := range map[string]*string{"config/issuers": &c.DefaultIssuer, "config/keys": &c.DefaultKey} {
		value, err := from.Get(key)
		if err != nil {
			return err
		}

		var old struct {
			Default string `json:"default"`
			Follow  bool   `json:"default_follows_latest_issuer"`
		}
		if value != nil {
			if err := json.Unmarshal(value, &old); err != nil {
				return mountimport.Malformed("the record at %s", key)
			}
		}

		*to = old.Default
		c.FollowLatest = c.FollowLatest || old.Follow
	}
	return nil
}

// unknownAuthority is the CA identifier for certificates whose issuer is not in the mount.
var unknownAuthority = strings.Repeat("00", authoritySize)

// authorityOf returns the identifier of the CA that signed cert, or unknownAuthority.
func (all importedCAs) authorityOf(cert *x509.Certificate) string {
	for _, ca := range all {
		if string(ca.cert.RawSubject) == string(cert.RawIssuer) && cert.CheckSignatureFrom(ca.cert) == nil {
			return ca.name
		}
	}
	return unknownAuthority
}

func (all importedCAs) importCertificates(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	for key, err := range from.Keys("certs/") {
		if err != nil {
			return err
		}
		value, err := from.Get(key)
		if err != nil {
			return err
		}
		cert, err := x509.ParseCertificate(value)
		if err != nil {
			into.ReportLoss("cert/"+strings.TrimPrefix(key, "certs/"),
				"not imported: this server cannot parse the certificate, so the certificate cannot be listed or revoked")
			continue
		}

		err = into.Do(ctx, func(_ context.Context, req *engine.Request) error {
			return keep(req.Storage, cert, all.authorityOf(cert))
		})
		if err != nil {
			return err
		}
	}

	nextNumber, err := all.importCRLNumbers(ctx, from, into)
	if err != nil {
		return err
	}
	for key, err := range from.Keys("revoked/") {
		if err != nil {
			return err
		}
		if err := all.importRevocation(ctx, from, into, key, nextNumber); err != nil {
			return err
		}
	}
	return nil
}

// importRevocation keeps a certificate on the CRL even if it cannot be parsed or verified, as with a SHA-1 signature.
// An unreadable record skips the whole mount. Otherwise the next CRL would omit the certificate, and clients would accept it.
func (all importedCAs) importRevocation(
	ctx context.Context, from mountimport.Source, into mountimport.Target, key string, crlNumber int64,
) error {
	value, err := from.Get(key)
	if err != nil {
		return err
	}

	var old struct {
		Certificate []byte `json:"certificate_bytes"`
		At          int64  `json:"revocation_time"`
		Issuer      string `json:"issuer_id"`
	}
	digits := serialDigits(path.Base(key))
	if err := json.Unmarshal(value, &old); err != nil || digits == "" {
		return mountimport.WithholdMount("the revocation record of certificate %s cannot be read, so the CRL would omit that certificate",
			path.Base(key))
	}

	// If the certificate cannot be parsed, its expiry is unknown, so assume one in the far future.
	v := revocation{At: old.At, Authority: unknownAuthority, From: crlNumber, NotAfter: math.MaxUint32}
	if cert, err := x509.ParseCertificate(old.Certificate); err == nil {
		digits = hex.EncodeToString(cert.SerialNumber.Bytes())
		v.Authority = all.authorityOf(cert)
		v.NotAfter = cert.NotAfter.Unix()
	}
	if v.Authority == unknownAuthority { // fall back to the issuer that the record names
		n := slices.IndexFunc(all, func(ca importedCA) bool { return ca.issuer == old.Issuer })
		if n >= 0 {
			v.Authority = all[n].name
		}
	}

	return into.Do(ctx, func(_ context.Context, req *engine.Request) error {
		req.Storage.Put(listedKey(v.Authority, v.From, digits, v.At), nil)
		return storage.PutJSON(req.Storage, revokedPrefix+digits, &v)
	})
}

// importCRLNumbers starts every CA above the old server's highest CRL number, because clients reject a lower one.
func (all importedCAs) importCRLNumbers(ctx context.Context, from mountimport.Source, into mountimport.Target) (nextNumber int64, err error) {
	value, err := from.Get("crls/config")
	if err != nil {
		return 0, err
	}
	var old struct {
		Numbers map[string]int64 `json:"crl_number_map"`
	}
	if value != nil {
		if err := json.Unmarshal(value, &old); err != nil {
			return 0, mountimport.Malformed("the record at crls/config")
		}
	}

	for _, n := range old.Numbers {
		nextNumber = max(nextNumber, n)
	}
	nextNumber++

	if err := from.Skip("crls/"); err != nil {
		return 0, err
	}

	var names []string
	for _, ca := range all {
		if !slices.Contains(names, ca.name) {
			names = append(names, ca.name)
		}
	}
	return nextNumber, into.Do(ctx, func(ctx context.Context, req *engine.Request) error {
		c := &config{}
		if _, err := storage.GetJSON(ctx, req.Storage, configPlace, c); err != nil {
			return err
		}
		for _, name := range names {
			s := listState{Number: nextNumber, Made: time.Now().Unix()}
			s.schedule(req, c, name)
			if err := storage.PutJSON(req.Storage, crlPrefix+name, &s); err != nil {
				return err
			}
		}
		return nil
	})
}

// ImportRevocation implements mountimport.RevocationImporter.
func (*backend) ImportRevocation(internal mountimport.Record) ([]byte, error) {
	digits := serialDigits(internal.Text("serial_number"))
	if digits == "" {
		return nil, engine.Invalidf("the lease does not contain its certificate's serial number")
	}
	return []byte(digits), nil
}
