resource "vault_auth_backend" "approle" {
  type        = "approle"
  path        = "tf-approle"
  description = local.word
  tune {
    default_lease_ttl            = "${local.n}h"
    max_lease_ttl                = "${24 * local.n}h"
    listing_visibility           = var.changed ? "unauth" : "hidden"
    token_type                   = "default-service"
    audit_non_hmac_request_keys  = [local.word]
    audit_non_hmac_response_keys = [local.word]
    allowed_response_headers     = ["X-${local.word}"]
    passthrough_request_headers  = ["X-${local.word}"]
  }
}

resource "vault_approle_auth_backend_role" "app" {
  backend                 = vault_auth_backend.approle.path
  role_name               = "app"
  role_id                 = "app-${local.word}"
  bind_secret_id          = true
  secret_id_bound_cidrs   = ["127.0.0.0/8", "10.${local.n}.0.0/16"]
  secret_id_num_uses      = 10 * local.n
  secret_id_ttl           = 10 * local.seconds
  token_bound_cidrs       = ["127.0.0.0/8", "10.${local.n}.0.0/16"]
  token_explicit_max_ttl  = 10 * local.seconds
  token_max_ttl           = 5 * local.seconds
  token_no_default_policy = var.changed
  token_num_uses          = 0
  token_policies          = local.policies
  token_ttl               = local.seconds
  token_type              = "default"
}

# The provider takes the uses and the TTL that a secret ID has of its role for a change, so this role limits neither.
resource "vault_approle_auth_backend_role" "free" {
  backend        = vault_auth_backend.approle.path
  role_name      = "free"
  token_policies = ["reader"]
}

resource "vault_approle_auth_backend_role_secret_id" "free" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.free.role_name
  metadata  = jsonencode({ host = "one" })
  cidr_list = ["127.0.0.1/32"]
}

resource "vault_approle_auth_backend_login" "free" {
  backend   = vault_auth_backend.approle.path
  role_id   = vault_approle_auth_backend_role.free.role_id
  secret_id = vault_approle_auth_backend_role_secret_id.free.secret_id
}

data "vault_approle_auth_backend_role_id" "app" {
  backend   = vault_auth_backend.approle.path
  role_name = vault_approle_auth_backend_role.app.role_name
}

data "vault_auth_backend" "approle" { path = vault_auth_backend.approle.path }
data "vault_auth_backends" "approle" {
  type       = "approle"
  depends_on = [vault_auth_backend.approle]
}

resource "vault_auth_backend" "userpass" {
  type = "userpass"
  path = "tf-userpass"
}

resource "vault_auth_backend" "cert" {
  type = "cert"
  path = "tf-cert"
}

resource "vault_cert_auth_backend_role" "web" {
  backend                      = vault_auth_backend.cert.path
  name                         = "web"
  certificate                  = vault_pki_secret_backend_root_cert.root.certificate
  display_name                 = local.word
  allowed_common_names         = ["*.${local.word}.example.com"]
  allowed_dns_sans             = ["*.${local.word}.example.com"]
  allowed_email_sans           = ["*@${local.word}.example.com"]
  allowed_uri_sans             = ["spiffe://${local.word}/*"]
  allowed_organizational_units = [local.word]
  required_extensions          = ["1.2.3.${local.n}:*"]
  token_policies               = local.policies
  token_ttl                    = local.seconds
  token_max_ttl                = 5 * local.seconds
  token_period                 = local.n
}

resource "vault_jwt_auth_backend" "jwt" {
  path                   = "tf-jwt"
  type                   = "jwt"
  description            = local.word
  jwt_validation_pubkeys = ["-----BEGIN PUBLIC KEY-----\nMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEEVs/o5+uQbTjL3chynL4wXgUg2R9\nq9UU8I5mEovUf86QZ7kOBIjJwqnzD1omageEHWwHdBO6B+dFabmdT9POxg==\n-----END PUBLIC KEY-----\n"]
  jwt_supported_algs     = var.changed ? ["ES256", "RS256"] : ["ES256"]
  bound_issuer           = "https://${local.word}.example.com"
  default_role           = "dev"
  tune {
    default_lease_ttl  = "${local.n}h"
    max_lease_ttl      = "${24 * local.n}h"
    listing_visibility = "unauth"
    token_type         = "default-service"
  }
}

resource "vault_jwt_auth_backend_role" "dev" {
  backend              = vault_jwt_auth_backend.jwt.path
  role_name            = "dev"
  role_type            = "jwt"
  user_claim           = var.changed ? "email" : "sub"
  bound_audiences      = [local.word]
  bound_subject        = local.word
  bound_claims         = { team = "${local.word},other", "/deep/claim" = "x" }
  bound_claims_type    = var.changed ? "glob" : "string"
  claim_mappings       = { mail = local.word }
  groups_claim         = "groups-${local.word}"
  clock_skew_leeway    = 10 * local.n
  expiration_leeway    = 20 * local.n
  not_before_leeway    = 30 * local.n
  verbose_oidc_logging = var.changed
  token_policies       = local.policies
  token_ttl            = local.seconds
  token_max_ttl        = 5 * local.seconds
  token_num_uses       = local.n
}

resource "vault_auth_backend" "kubernetes" {
  type = "kubernetes"
  path = "tf-kubernetes"
}

resource "vault_kubernetes_auth_backend_config" "all" {
  backend                           = vault_auth_backend.kubernetes.path
  kubernetes_host                   = "https://127.0.0.1:${local.n}"
  kubernetes_ca_cert                = "${vault_pki_secret_backend_root_cert.root.certificate}\n"
  disable_local_ca_jwt              = true
  use_annotations_as_alias_metadata = var.changed
}

resource "vault_kubernetes_auth_backend_role" "app" {
  backend                          = vault_auth_backend.kubernetes.path
  role_name                        = "app"
  bound_service_account_names      = [local.word]
  bound_service_account_namespaces = ["shop", local.word]
  audience                         = local.word
  alias_name_source                = var.changed ? "serviceaccount_name" : "serviceaccount_uid"
  token_policies                   = local.policies
  token_ttl                        = local.seconds
  token_max_ttl                    = 5 * local.seconds
}

data "vault_kubernetes_auth_backend_config" "all" {
  backend    = vault_auth_backend.kubernetes.path
  depends_on = [vault_kubernetes_auth_backend_config.all]
}
data "vault_kubernetes_auth_backend_role" "app" {
  backend   = vault_auth_backend.kubernetes.path
  role_name = vault_kubernetes_auth_backend_role.app.role_name
}

resource "vault_ldap_auth_backend" "ldap" {
  path                 = "tf-ldap"
  description          = "people" # the provider does not change it
  url                  = "ldap://127.0.0.1:${local.n}"
  starttls             = var.changed
  case_sensitive_names = var.changed
  tls_min_version      = "tls12"
  tls_max_version      = var.changed ? "tls13" : "tls12"
  binddn               = "cn=${local.word},dc=example,dc=com"
  bindpass             = "not one"
  userdn               = "ou=${local.word},dc=example,dc=com"
  userattr             = var.changed ? "uid" : "cn"
  userfilter           = "(&(objectClass=person)({{.UserAttr}}={{.Username}}))"
  groupdn              = "ou=groups-${local.word},dc=example,dc=com"
  groupfilter          = "(|(memberUid={{.Username}})(member={{.UserDN}}))"
  groupattr            = "cn"
  deny_null_bind       = true
  discoverdn           = false
  upndomain            = ""
  use_token_groups     = false
  username_as_alias    = var.changed
  request_timeout      = 30 * local.n
  connection_timeout   = 10 * local.n
  certificate          = vault_pki_secret_backend_root_cert.root.certificate
  token_policies       = local.policies
  token_ttl            = local.seconds
}

resource "vault_ldap_auth_backend_group" "ops" {
  backend   = vault_ldap_auth_backend.ldap.path
  groupname = "Ops Team"
  policies  = local.policies
}

resource "vault_ldap_auth_backend_user" "ann" {
  backend  = vault_ldap_auth_backend.ldap.path
  username = "ann"
  groups   = ["Ops Team", local.word]
  policies = local.policies
}

resource "vault_token_auth_backend_role" "ci" {
  role_name                = "ci"
  allowed_policies         = ["reader"]
  allowed_policies_glob    = ["${local.word}-*"]
  disallowed_policies      = ["root"]
  disallowed_policies_glob = ["admin-*"]
  allowed_entity_aliases   = ["${local.word}-*"]
  orphan                   = true
  renewable                = true
  path_suffix              = local.word
  token_explicit_max_ttl   = 100 * local.seconds
  token_period             = 10 * local.seconds
  token_bound_cidrs        = ["127.0.0.0/8", "10.${local.n}.0.0/16"]
  token_type               = "service"
  token_num_uses           = 0
}

resource "vault_token" "ci" {
  role_name    = vault_token_auth_backend_role.ci.role_name
  policies     = ["reader"]
  display_name = "ci"
  metadata     = { purpose = "tests" }
  num_uses     = 5
}

resource "vault_token" "plain" {
  policies          = ["reader"]
  no_parent         = true
  no_default_policy = true
  renewable         = true
  ttl               = "24h"
  explicit_max_ttl  = "72h"
  depends_on        = [vault_policy.reader]
}
