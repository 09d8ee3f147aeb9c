resource "vault_mount" "root" {
  path                  = "tf-root"
  type                  = "pki"
  max_lease_ttl_seconds = 315360000
}

resource "vault_mount" "pki" {
  path                  = "tf-pki"
  type                  = "pki"
  max_lease_ttl_seconds = 157680000
}

resource "vault_pki_secret_backend_root_cert" "root" {
  backend              = vault_mount.root.path
  type                 = "internal"
  common_name          = "Root of the tests"
  issuer_name          = "root"
  key_name             = "root"
  ttl                  = "87600h"
  key_type             = "ec"
  key_bits             = 256
  exclude_cn_from_sans = true
  ou                   = "Tests"
  organization         = "Strongroom"
}

resource "vault_pki_secret_backend_intermediate_cert_request" "below" {
  backend     = vault_mount.pki.path
  type        = "internal"
  common_name = "Intermediate of the tests"
  key_type    = "ec"
  key_bits    = 256
}

resource "vault_pki_secret_backend_root_sign_intermediate" "below" {
  backend              = vault_mount.root.path
  csr                  = vault_pki_secret_backend_intermediate_cert_request.below.csr
  common_name          = "Intermediate of the tests"
  exclude_cn_from_sans = true
  ttl                  = "43800h"
  issuer_ref           = vault_pki_secret_backend_root_cert.root.issuer_id
  revoke               = true
}

resource "vault_pki_secret_backend_intermediate_set_signed" "below" {
  backend     = vault_mount.pki.path
  certificate = vault_pki_secret_backend_root_sign_intermediate.below.certificate_bundle
}

resource "vault_pki_secret_backend_issuer" "below" {
  backend                        = vault_mount.pki.path
  issuer_ref                     = vault_pki_secret_backend_intermediate_set_signed.below.imported_issuers[0]
  issuer_name                    = "below-${local.word}"
  leaf_not_after_behavior        = var.changed ? "truncate" : "err"
  usage                          = var.changed ? "crl-signing,issuing-certificates,ocsp-signing,read-only" : "crl-signing,issuing-certificates,read-only"
  issuing_certificates           = ["http://${local.word}.example.com/ca"]
  crl_distribution_points        = ["http://${local.word}.example.com/crl"]
  ocsp_servers                   = ["http://${local.word}.example.com/ocsp"]
  revocation_signature_algorithm = var.changed ? "ECDSAWithSHA384" : "ECDSAWithSHA256"
}

resource "vault_pki_secret_backend_config_issuers" "below" {
  backend                       = vault_mount.pki.path
  default                       = vault_pki_secret_backend_issuer.below.issuer_id
  default_follows_latest_issuer = var.changed
}

resource "vault_pki_secret_backend_config_urls" "below" {
  backend                 = vault_mount.pki.path
  issuing_certificates    = ["http://${local.word}.example.com/v1/pki/ca"]
  crl_distribution_points = ["http://${local.word}.example.com/v1/pki/crl"]
  ocsp_servers            = ["http://${local.word}.example.com/v1/pki/ocsp"]
}

resource "vault_pki_secret_backend_config_cluster" "below" {
  backend  = vault_mount.pki.path
  path     = "https://${local.word}.example.com/v1/tf-pki"
  aia_path = "http://${local.word}.example.com/v1/tf-pki"
}

resource "vault_pki_secret_backend_crl_config" "below" {
  backend                   = vault_mount.pki.path
  expiry                    = "${72 * local.n}h"
  ocsp_expiry               = "${12 * local.n}h"
  auto_rebuild              = var.changed
  auto_rebuild_grace_period = "${12 * local.n}h"
}

resource "vault_pki_secret_backend_config_auto_tidy" "below" {
  backend            = vault_mount.pki.path
  enabled            = true
  interval_duration  = "${12 * local.n}h"
  safety_buffer      = "${72 * local.n}h"
  pause_duration     = "${local.n}s"
  tidy_cert_store    = true
  tidy_revoked_certs = var.changed
}

resource "vault_pki_secret_backend_key" "own" {
  backend  = vault_mount.pki.path
  type     = "internal"
  key_name = "own-${local.word}"
  key_type = "ec"
  key_bits = 256
}

resource "vault_pki_secret_backend_role" "web" {
  backend                            = vault_mount.pki.path
  name                               = "web"
  issuer_ref                         = vault_pki_secret_backend_intermediate_set_signed.below.imported_issuers[0]
  ttl                                = local.seconds
  max_ttl                            = 10 * local.seconds
  allow_localhost                    = var.changed
  allowed_domains                    = ["example.com", "${local.word}.example.org"]
  allow_bare_domains                 = var.changed
  allow_subdomains                   = true
  allow_glob_domains                 = var.changed
  allow_wildcard_certificates        = var.changed
  enforce_hostnames                  = true
  allow_ip_sans                      = var.changed
  allowed_uri_sans                   = ["spiffe://${local.word}.example.com/*"]
  allowed_other_sans                 = ["1.3.6.1.4.1.311.20.2.3;UTF8:*@${local.word}.example.com"]
  allowed_user_ids                   = [local.word]
  server_flag                        = true
  client_flag                        = var.changed
  code_signing_flag                  = var.changed
  email_protection_flag              = var.changed
  key_type                           = "ec"
  key_bits                           = var.changed ? 384 : 256
  key_usage                          = var.changed ? ["DigitalSignature"] : ["DigitalSignature", "KeyAgreement"]
  ext_key_usage                      = ["ServerAuth"]
  ext_key_usage_oids                 = ["1.3.6.1.5.5.7.3.1${local.n}"]
  use_csr_common_name                = true
  use_csr_sans                       = true
  ou                                 = [local.word]
  organization                       = ["Strongroom"]
  country                            = ["CH"]
  locality                           = [local.word]
  province                           = [local.word]
  street_address                     = [local.word]
  postal_code                        = ["800${local.n}"]
  generate_lease                     = var.changed
  no_store                           = false
  require_cn                         = true
  policy_identifiers                 = ["1.3.6.1.4.1.${local.n}.1"]
  not_before_duration                = var.changed ? "45s" : "30s"
  basic_constraints_valid_for_non_ca = var.changed
  cn_validations                     = var.changed ? ["hostname"] : ["email", "hostname"]
}

resource "vault_pki_secret_backend_cert" "www" {
  backend     = vault_mount.pki.path
  name        = vault_pki_secret_backend_role.web.name
  common_name = "www.example.com"
  alt_names   = ["${local.word}.example.com"]
  revoke      = true
  depends_on  = [vault_pki_secret_backend_config_issuers.below]
}

resource "vault_pki_secret_backend_sign" "csr" {
  backend     = vault_mount.pki.path
  name        = vault_pki_secret_backend_role.signing.name
  csr         = vault_pki_secret_backend_intermediate_cert_request.other.csr
  common_name = "signed.example.com"
  depends_on  = [vault_pki_secret_backend_config_issuers.below]
}

resource "vault_pki_secret_backend_role" "signing" {
  backend          = vault_mount.pki.path
  name             = "signing"
  allowed_domains  = ["example.com"]
  allow_subdomains = true
  key_type         = "any"
}

resource "vault_pki_secret_backend_intermediate_cert_request" "other" {
  backend     = vault_mount.root.path
  type        = "exported"
  common_name = "signed.example.com"
  key_type    = "ec"
  key_bits    = 256
}

resource "vault_mount" "bundle" {
  path = "tf-bundle"
  type = "pki"
}

resource "vault_pki_secret_backend_config_ca" "bundle" {
  backend    = vault_mount.bundle.path
  pem_bundle = vault_pki_secret_backend_root_cert.root.certificate
}

data "vault_pki_secret_backend_issuer" "below" {
  backend    = vault_mount.pki.path
  issuer_ref = vault_pki_secret_backend_issuer.below.issuer_id
}
data "vault_pki_secret_backend_issuers" "all" {
  backend    = vault_mount.pki.path
  depends_on = [vault_pki_secret_backend_issuer.below]
}
data "vault_pki_secret_backend_key" "own" {
  backend = vault_mount.pki.path
  key_ref = vault_pki_secret_backend_key.own.key_id
}
data "vault_pki_secret_backend_keys" "all" {
  backend    = vault_mount.pki.path
  depends_on = [vault_pki_secret_backend_key.own]
}
