resource "vault_mount" "optional_pki" {
  path                  = "opt-pki"
  type                  = "pki"
  max_lease_ttl_seconds = 3153600000
}

resource "vault_pki_secret_backend_key" "optional" {
  backend  = vault_mount.optional_pki.path
  type     = "exported"
  key_name = "Root-Key"
  key_type = "ec"
  key_bits = 384
}

resource "vault_pki_secret_backend_root_cert" "optional" {
  backend                   = vault_mount.optional_pki.path
  type                      = "existing"
  key_ref                   = vault_pki_secret_backend_key.optional.key_id
  common_name               = "Optional Root"
  format                    = "pem"
  max_path_length           = 2
  not_after                 = "2099-12-31T23:59:59Z"
  alt_names                 = ["z.example.com", "A.example.com"]
  ip_sans                   = ["10.0.0.2", "10.0.0.1"]
  uri_sans                  = ["spiffe://example.com/z", "spiffe://example.com/a"]
  other_sans                = ["1.3.6.1.4.1.311.20.2.3;UTF8:ca@example.com"]
  country                   = "CH"
  locality                  = "Zürich"
  province                  = "ZH"
  street_address            = "Main Street 1"
  postal_code               = "8000"
  organization              = "Example"
  ou                        = "Tests"
  signature_bits            = 384
  permitted_dns_domains     = ["example.org", "example.com"]
  permitted_email_addresses = ["example.com"]
  permitted_ip_ranges       = ["10.0.0.0/8"]
  permitted_uri_domains     = ["example.com"]
  excluded_dns_domains      = ["no.example.com"]
  excluded_email_addresses  = ["no@example.com"]
  excluded_ip_ranges        = ["10.9.9.9/32"]
  excluded_uri_domains      = ["no.example.com"]
  not_before_duration       = "90m"
  key_usage                 = ["DigitalSignature"]
}

resource "vault_pki_secret_backend_intermediate_cert_request" "optional" {
  backend               = vault_mount.optional_pki.path
  type                  = "exported"
  common_name           = "sub.example.com"
  key_name              = "Sub-Key"
  key_type              = "ec"
  key_bits              = 256
  private_key_format    = "pkcs8"
  add_basic_constraints = true
  exclude_cn_from_sans  = true
  key_usage             = ["CRLSign", "CertSign"]
  serial_number         = "A-1"
  alt_names             = ["z.example.com", "A.example.com"]
  ip_sans               = ["10.0.0.2", "10.0.0.1"]
  uri_sans              = ["spiffe://example.com/z", "spiffe://example.com/a"]
  other_sans            = ["1.3.6.1.4.1.311.20.2.3;UTF8:ca@example.com"]
  country               = "CH"
  locality              = "Zürich"
  province              = "ZH"
  street_address        = "Main Street 1"
  postal_code           = "8000"
  organization          = "Example"
  ou                    = "Tests"
  signature_bits        = 384
}

resource "vault_pki_secret_backend_root_sign_intermediate" "optional" {
  backend                   = vault_mount.optional_pki.path
  issuer_ref                = vault_pki_secret_backend_root_cert.optional.issuer_id
  csr                       = vault_pki_secret_backend_intermediate_cert_request.optional.csr
  common_name               = "Optional Intermediate"
  format                    = var.changed ? "pem_bundle" : "pem"
  max_path_length           = 1
  not_after                 = "2098-12-31T23:59:59Z"
  skid                      = "01:02:03:04"
  use_csr_values            = var.changed
  alt_names                 = ["z.example.com", "A.example.com"]
  ip_sans                   = ["10.0.0.2", "10.0.0.1"]
  uri_sans                  = ["spiffe://example.com/z", "spiffe://example.com/a"]
  other_sans                = ["1.3.6.1.4.1.311.20.2.3;UTF8:ca@example.com"]
  country                   = "CH"
  locality                  = "Zürich"
  province                  = "ZH"
  street_address            = "Main Street 1"
  postal_code               = "8000"
  organization              = "Example"
  ou                        = "Tests"
  signature_bits            = 384
  permitted_dns_domains     = ["example.org", "example.com"]
  permitted_email_addresses = ["example.com"]
  permitted_ip_ranges       = ["10.0.0.0/8"]
  permitted_uri_domains     = ["example.com"]
  excluded_dns_domains      = ["no.example.com"]
  excluded_email_addresses  = ["no@example.com"]
  excluded_ip_ranges        = ["10.9.9.9/32"]
  excluded_uri_domains      = ["no.example.com"]
  not_before_duration       = "90m"
  key_usage                 = ["DigitalSignature"]
}

resource "vault_pki_secret_backend_config_cluster" "optional" {
  backend  = vault_mount.optional_pki.path
  path     = "https://Z.example.com/v1/opt-pki"
  aia_path = "http://Z.example.com/v1/opt-pki"
}

resource "vault_pki_secret_backend_issuer" "optional" {
  backend                   = vault_mount.optional_pki.path
  issuer_ref                = vault_pki_secret_backend_root_cert.optional.issuer_id
  issuer_name               = "Root-${local.word}"
  usage                     = "crl-signing,issuing-certificates,ocsp-signing,read-only"
  leaf_not_after_behavior   = "permit"
  manual_chain              = [vault_pki_secret_backend_root_cert.optional.issuer_id]
  enable_aia_url_templating = true
  issuing_certificates      = ["{{cluster_aia_path}}/issuer/{{issuer_id}}/der", "http://A.example.com/ca"]
  depends_on                = [vault_pki_secret_backend_config_cluster.optional]
}

resource "vault_pki_secret_backend_config_urls" "optional" {
  backend                 = vault_mount.optional_pki.path
  enable_templating       = true
  crl_distribution_points = ["{{cluster_aia_path}}/crl", "http://A.example.com/${local.word}"]
  depends_on              = [vault_pki_secret_backend_config_cluster.optional]
}

resource "vault_pki_secret_backend_crl_config" "optional" {
  backend                   = vault_mount.optional_pki.path
  expiry                    = var.changed ? "3d" : "4320m"
  ocsp_expiry               = var.changed ? "1h30m" : "3600s"
  ocsp_disable              = var.changed
  disable                   = var.changed
  auto_rebuild              = true
  auto_rebuild_grace_period = "90m"
  enable_delta              = true
  delta_rebuild_interval    = "${600 * local.n}s"
  max_crl_entries           = 1000 * local.n
}

resource "vault_pki_secret_backend_config_auto_tidy" "optional" {
  backend                                  = vault_mount.optional_pki.path
  enabled                                  = true
  interval_duration                        = "90m"
  safety_buffer                            = "${local.seconds}s"
  issuer_safety_buffer                     = "${8760 * local.n}h"
  pause_duration                           = "1m30s"
  tidy_expired_issuers                     = true
  tidy_revoked_cert_issuer_associations    = true
  tidy_move_legacy_ca_bundle               = true
  min_startup_backoff_duration             = "2m"
  max_startup_backoff_duration             = "20m"
  acme_account_safety_buffer               = "48h"
  tidy_acme                                = true
}

resource "vault_pki_secret_backend_role" "optional" {
  backend                   = vault_mount.optional_pki.path
  name                      = "Optional"
  ttl                       = "5400"
  allow_any_name            = true
  allowed_domains           = ["Z.example.com", "{{identity.entity.name}}.example.com", "a.example.com"]
  allowed_domains_template  = true
  allowed_uri_sans          = ["spiffe://example.com/z", "spiffe://example.com/*"]
  allowed_uri_sans_template = true
  allowed_other_sans        = ["*"]
  allowed_serial_numbers    = ["Z-*", "A-*"]
  allowed_user_ids          = local.mixed
  serial_number_source      = var.changed ? "json" : "json-csr"
  key_type                  = "ec"
  key_bits                  = 256
  use_pss                   = var.changed
  key_usage                 = ["KeyEncipherment", "digitalsignature"]
  ext_key_usage             = ["ServerAuth", "clientauth"]
  ou                        = local.mixed
  organization              = ["Example, Inc."]
  cn_validations            = ["hostname", "email"]
  not_before_duration       = var.changed ? "1h30m" : "1m30s"
  policy_identifier {
    oid    = "1.3.6.1.4.1.7.8"
    cps    = "https://example.com/${local.word}"
    notice = "A notice, with a comma"
  }
  policy_identifier {
    oid = "1.3.6.1.4.1.2.4"
  }
}

resource "vault_pki_secret_backend_role" "not_after" {
  backend        = vault_mount.optional_pki.path
  name           = "not-after"
  not_after      = "209${local.n}-12-31T23:59:59Z"
  key_usage      = []
  no_store       = true
}

resource "vault_pki_secret_backend_cert" "optional" {
  backend                 = vault_mount.optional_pki.path
  name                    = vault_pki_secret_backend_role.optional.name
  issuer_ref              = vault_pki_secret_backend_issuer.optional.issuer_id
  common_name             = "www.example.com"
  ttl                     = "90m"
  format                  = "pem_bundle"
  private_key_format      = "pkcs8"
  exclude_cn_from_sans    = true
  remove_roots_from_chain = true
  user_ids                = ["Zeta", "Alpha"]
  auto_renew              = true
  min_seconds_remaining   = 60
  revoke_with_key         = true
  alt_names               = ["z.example.com", "A.example.com"]
  ip_sans                 = ["10.0.0.2", "10.0.0.1"]
  uri_sans                = ["spiffe://example.com/z", "spiffe://example.com/a"]
  other_sans              = ["1.3.6.1.4.1.311.20.2.3;UTF8:ca@example.com"]
}

resource "vault_pki_secret_backend_sign" "optional" {
  backend                 = vault_mount.optional_pki.path
  name                    = vault_pki_secret_backend_role.optional.name
  issuer_ref              = vault_pki_secret_backend_issuer.optional.issuer_id
  csr                     = vault_pki_secret_backend_intermediate_cert_request.optional.csr
  common_name             = "sub.example.com"
  ttl                     = "5400"
  exclude_cn_from_sans    = true
  remove_roots_from_chain = true
  auto_renew              = true
  min_seconds_remaining   = 60
  alt_names               = ["z.example.com", "A.example.com"]
  ip_sans                 = ["10.0.0.2", "10.0.0.1"]
  uri_sans                = ["spiffe://example.com/z", "spiffe://example.com/a"]
  other_sans              = ["1.3.6.1.4.1.311.20.2.3;UTF8:ca@example.com"]
}
