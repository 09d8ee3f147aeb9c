package pki

// What is answered, as the OpenAPI document has it; tests hold the answers against it.

type issuersConfig struct {
	Default string `json:"default" help:"ID of the default issuer, or empty if there is none."`
	Follows bool   `json:"default_follows_latest_issuer"`
}

type keysConfig struct {
	Default string `json:"default" help:"ID of the default key, or empty if there is none."`
}

// published is where certificates say that more is to be found.
type published struct {
	Issuing []string `json:"issuing_certificates"`
	CRL     []string `json:"crl_distribution_points"`
	Delta   []string `json:"delta_crl_distribution_points"`
	OCSP    []string `json:"ocsp_servers"`
}

type urlsConfig struct {
	published
	Templated bool `json:"enable_templating"`
}

type clusterConfig struct {
	Path    string `json:"path"`
	AIAPath string `json:"aia_path"`
}

type importInfo struct {
	Issuers    []string          `json:"imported_issuers" help:"IDs of the imported issuers."`
	Keys       []string          `json:"imported_keys" help:"IDs of the imported keys."`
	Mapping    map[string]string `json:"mapping" help:"Maps each issuer's ID to the ID of its key."`
	HadIssuers []string          `json:"existing_issuers"`
	HadKeys    []string          `json:"existing_keys"`
}

// privateKey is a private key, shown once to who asked for it.
type privateKey struct {
	Key  string `json:"private_key,omitempty"`
	Type string `json:"private_key_type,omitempty"`
}

type certificateInfo struct {
	Certificate string   `json:"certificate"`
	Serial      string   `json:"serial_number" help:"Colon-separated hexadecimal bytes."`
	Expiration  int64    `json:"expiration" help:"Seconds since 1970."`
	AuthorityID string   `json:"authority_key_id,omitempty" help:"Identifier of the issuer's key, as colon-separated hexadecimal bytes."`
	IssuingCA   string   `json:"issuing_ca,omitempty"`
	Chain       []string `json:"ca_chain,omitempty"`
	privateKey
}

type rootInfo struct {
	certificateInfo
	IssuerID   string `json:"issuer_id"`
	IssuerName string `json:"issuer_name"`
	KeyID      string `json:"key_id"`
	KeyName    string `json:"key_name"`
}

type requestInfo struct {
	CSR     string `json:"csr"`
	KeyID   string `json:"key_id"`
	KeyName string `json:"key_name"`
	privateKey
}

type crossInfo struct {
	Certificate string `json:"certificate"`
	IssuingCA   string `json:"issuing_ca"`
}

// inside is what a certificate says of itself, for those who read no X.509. It is ours: Vault answers the certificate alone.
type inside struct {
	Subject   string `json:"subject" help:"In RFC 2253 format, such as CN=example.com,O=Example."`
	Serial    string `json:"serial_number" help:"Colon-separated hexadecimal bytes."`
	NotBefore string `json:"not_before" help:"RFC 3339."`
	NotAfter  string `json:"not_after" help:"RFC 3339."`
}

type issuerInfo struct {
	published
	inside
	Templated    bool     `json:"enable_aia_url_templating"`
	ID           string   `json:"issuer_id"`
	Name         string   `json:"issuer_name"`
	KeyID        string   `json:"key_id" help:"Empty if the private key is not in this mount."`
	Certificate  string   `json:"certificate"`
	Chain        []string `json:"ca_chain"`
	ManualChain  []string `json:"manual_chain" api:"null"`
	Outlive      string   `json:"leaf_not_after_behavior"`
	Usage        string   `json:"usage"`
	Algorithm    string   `json:"revocation_signature_algorithm"`
	Revoked      bool     `json:"revoked"`
	RevokedAt    int64    `json:"revocation_time,omitempty" help:"Seconds since 1970."`
	RevokedAtRFC string   `json:"revocation_time_rfc3339,omitempty"`
}

type issuerListed struct {
	Name    string `json:"issuer_name"`
	KeyID   string `json:"key_id"`
	Default bool   `json:"is_default"`
	inside
}

type keyInfo struct {
	ID           string `json:"key_id"`
	Name         string `json:"key_name"`
	Type         string `json:"key_type"`
	SubjectKeyID string `json:"subject_key_id,omitempty" help:"Colon-separated hexadecimal bytes. Returned only when you read the key."`
	privateKey
}

type keyListed struct {
	Name    string `json:"key_name"`
	Default bool   `json:"is_default"`
}

// crlInfo is how lists of revoked certificates are made.
type crlInfo struct {
	Expiry       string `json:"expiry" help:"A duration: 72h."`
	Disable      bool   `json:"disable"`
	OCSPDisable  bool   `json:"ocsp_disable"`
	OCSPExpiry   string `json:"ocsp_expiry"`
	AutoRebuild  bool   `json:"auto_rebuild"`
	Grace        string `json:"auto_rebuild_grace_period"`
	Delta        bool   `json:"enable_delta"`
	DeltaRebuild string `json:"delta_rebuild_interval"`
	CrossCluster bool   `json:"cross_cluster_revocation"`
	Unified      bool   `json:"unified_crl"`
	UnifiedPaths bool   `json:"unified_crl_on_existing_paths"`
	MaxEntries   int64  `json:"max_crl_entries"`
}

// rotated says that new lists have begun.
type rotated struct {
	Success bool `json:"success"`
}

type revokedInfo struct {
	At    int64  `json:"revocation_time" help:"Seconds since 1970."`
	AtRFC string `json:"revocation_time_rfc3339"`
	State string `json:"state"`
}

// storedInfo is a certificate that is stored, or that of an issuer, or a list.
type storedInfo struct {
	Certificate string `json:"certificate"`
	Chain       string `json:"ca_chain,omitempty"`
	RevokedAt   *int64 `json:"revocation_time,omitempty" help:"Revocation time in seconds since 1970, or 0 if the certificate is not revoked."`
	RevokedRFC  string `json:"revocation_time_rfc3339,omitempty"`
	IssuerID    string `json:"issuer_id,omitempty"`
	AuthorityID string `json:"authority_key_id,omitempty" help:"Identifier of the issuer's key, as colon-separated hexadecimal bytes."`
	Subject     string `json:"subject,omitempty" help:"Subject in RFC 2253 format. If you read a CRL instead of a certificate, the response omits subject, serial_number, not_before and not_after."`
	Serial      string `json:"serial_number,omitempty"`
	NotBefore   string `json:"not_before,omitempty"`
	NotAfter    string `json:"not_after,omitempty"`
}

// certListed is a certificate in a list.
type certListed struct {
	CommonName string `json:"common_name"`
	RevokedAt  int64  `json:"revocation_time" help:"Revocation time in seconds since 1970, or 0 if the certificate is not revoked."`
	inside
}

// issuerShown is what anyone may know of an issuer.
type issuerShown struct {
	Certificate string   `json:"certificate"`
	Chain       []string `json:"ca_chain"`
	ID          string   `json:"issuer_id"`
	Name        string   `json:"issuer_name"`
	RevokedAt   int64    `json:"revocation_time" help:"Revocation time in seconds since 1970, or 0 if the certificate is not revoked."`
	RevokedRFC  string   `json:"revocation_time_rfc3339,omitempty"`
}

type listShown struct {
	CRL string `json:"crl"`
}

// tidyInfo is a clean-up.
type tidyInfo struct {
	State        string  `json:"state" help:"Inactive, Running, Finished, Error or Cancelled."`
	Error        *string `json:"error" api:"null"`
	Message      *string `json:"message" api:"null"`
	Started      *string `json:"time_started" api:"null"`
	Finished     *string `json:"time_finished" api:"null"`
	LastAuto     *string `json:"last_auto_tidy_finished" api:"null"`
	Certs        bool    `json:"tidy_cert_store"`
	Revoked      bool    `json:"tidy_revoked_certs"`
	Issuers      bool    `json:"tidy_expired_issuers"`
	Buffer       int64   `json:"safety_buffer"`
	IssuerBuffer int64   `json:"issuer_safety_buffer"`
	Pause        string  `json:"pause_duration"`
	CertCount    int64   `json:"cert_store_deleted_count"`
	RevokedCount int64   `json:"revoked_cert_deleted_count"`
	IssuerCount  int64   `json:"issuer_deleted_count"`
	Missing      int64   `json:"missing_issuer_cert_count"`
}

// autoTidyInfo is the clean-up that happens by itself.
type autoTidyInfo struct {
	Enabled      bool   `json:"enabled"`
	Interval     int64  `json:"interval_duration"`
	Certs        bool   `json:"tidy_cert_store"`
	Revoked      bool   `json:"tidy_revoked_certs"`
	Issuers      bool   `json:"tidy_expired_issuers"`
	Buffer       int64  `json:"safety_buffer"`
	IssuerBuffer int64  `json:"issuer_safety_buffer"`
	Pause        string `json:"pause_duration"`
	inertTidyInfo
}

// inertTidyInfo describes inertTidySettings.
type inertTidyInfo struct {
	ACME          bool  `json:"tidy_acme"`
	Associations  bool  `json:"tidy_revoked_cert_issuer_associations"`
	LegacyBundle  bool  `json:"tidy_move_legacy_ca_bundle"`
	Queue         bool  `json:"tidy_revocation_queue"`
	CrossCluster  bool  `json:"tidy_cross_cluster_revoked_certs"`
	Metadata      bool  `json:"tidy_cert_metadata"`
	Nonces        bool  `json:"tidy_cmpv2_nonce_store"`
	Counts        bool  `json:"maintain_stored_certificate_counts"`
	CountMetrics  bool  `json:"publish_stored_certificate_count_metrics"`
	AccountBuffer int64 `json:"acme_account_safety_buffer"`
	QueueBuffer   int64 `json:"revocation_queue_safety_buffer"`
	MinBackoff    int64 `json:"min_startup_backoff_duration"`
	MaxBackoff    int64 `json:"max_startup_backoff_duration"`
}
