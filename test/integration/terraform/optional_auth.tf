resource "vault_auth_backend" "optional" {
  type            = "approle"
  path            = "Opt/approle"
  local           = true
  disable_remount = true
  tune {
    default_lease_ttl           = var.changed ? "90m" : "3600s"
    max_lease_ttl               = var.changed ? "25h30m" : "768h"
    listing_visibility          = "hidden"
    token_type                  = var.changed ? "service" : "default-batch"
    audit_non_hmac_request_keys = local.mixed
    passthrough_request_headers = ["x-zeta", "X-${local.word}"]
  }
}

resource "vault_approle_auth_backend_role" "optional" {
  backend                 = vault_auth_backend.optional.path
  role_name               = "Optional"
  local_secret_ids        = true
  secret_id_bound_cidrs   = ["192.168.0.0/24", "10.0.0.${local.n}/32", "127.0.0.0/8"]
  token_bound_cidrs       = local.cidrs
  token_explicit_max_ttl  = 90061 * local.n
  token_max_ttl           = 5 * local.seconds
  token_no_default_policy = true
  token_num_uses          = 10 * local.n
  token_period            = 61 * local.n
  token_policies          = local.unsorted
  token_ttl               = 90 * local.n
  token_type              = "service"
  alias_metadata          = { Team = local.word }
}

resource "vault_approle_auth_backend_role" "secret_ids" {
  backend    = vault_auth_backend.optional.path
  role_name  = "Secret-IDs"
  token_type = "batch"
}

resource "vault_approle_auth_backend_role_secret_id" "optional" {
  backend           = vault_auth_backend.optional.path
  role_name         = vault_approle_auth_backend_role.secret_ids.role_name
  secret_id         = "Chosen-${local.word}"
  num_uses          = 5
  ttl               = 90061
  cidr_list         = ["192.168.0.0/24", "10.0.0.1/32"]
  token_bound_cidrs = ["192.168.0.0/24", "10.0.0.0/8"]
  metadata          = <<-EOT
    { "b": "1",  "A": "2" }
  EOT
}

resource "vault_approle_auth_backend_role_secret_id" "wrapped" {
  count                 = 2
  backend               = vault_auth_backend.optional.path
  role_name             = vault_approle_auth_backend_role.secret_ids.role_name
  wrapping_ttl          = "90m"
  with_wrapped_accessor = count.index == 1
}

resource "vault_auth_backend" "optional_cert" {
  type = "cert"
  path = "opt-cert"
}

resource "vault_cert_auth_backend_role" "optional" {
  backend                      = vault_auth_backend.optional_cert.path
  name                         = "Optional"
  certificate                  = local.certificate
  allowed_names                = local.mixed
  allowed_common_names         = local.mixed
  allowed_dns_sans             = ["Z.example.com", "a.example.com"]
  allowed_organizational_units = ["Zeta Team", "Alpha"]
  ocsp_enabled                 = true
  ocsp_ca_certificates         = local.certificate
  ocsp_fail_open               = var.changed
  ocsp_max_retries             = local.n
  ocsp_query_all_servers       = true
  ocsp_servers_override        = ["http://z.example.com/ocsp", "http://A.example.com"]
  ocsp_this_update_max_age     = 90 * local.n
  token_bound_cidrs            = local.cidrs
  token_explicit_max_ttl       = 90061 * local.n
  token_max_ttl                = 5 * local.seconds
  token_no_default_policy      = true
  token_num_uses               = 10 * local.n
  token_period                 = 61 * local.n
  token_policies               = local.unsorted
  token_ttl                    = 90 * local.n
  token_type                   = "service"
  alias_metadata               = { Team = local.word }
}

resource "vault_jwt_auth_backend" "optional" {
  path                   = "opt-jwt"
  local                  = true
  disable_remount        = true
  namespace_in_state     = var.changed
  jwt_validation_pubkeys = [chomp(local.public_key)]
  jwt_supported_algs     = ["RS256", "ES256", "EdDSA"]
  oidc_response_mode     = "form_post"
  oidc_response_types    = ["code"]
  tune {
    default_lease_ttl           = var.changed ? "90m" : "3600s"
    max_lease_ttl               = var.changed ? "25h30m" : "768h"
    listing_visibility          = "hidden"
    token_type                  = var.changed ? "service" : "default-batch"
    audit_non_hmac_request_keys = local.mixed
    passthrough_request_headers = ["x-zeta", "X-${local.word}"]
  }
}

resource "vault_jwt_auth_backend_role" "optional" {
  backend                      = vault_jwt_auth_backend.optional.path
  role_name                    = "Optional"
  role_type                    = "oidc"
  user_claim                   = "/Deep/name"
  user_claim_json_pointer      = true
  allowed_redirect_uris        = ["https://Z.example.com/callback", "http://localhost:8250/oidc/callback"]
  oidc_scopes                  = ["profile", "openid", "Email"]
  bound_audiences              = local.mixed
  bound_claims                 = { Team = "zeta,Alpha" }
  disable_bound_claims_parsing = var.changed
  max_age                      = 90 * local.n
  clock_skew_leeway            = -1
  expiration_leeway            = -1
  not_before_leeway            = -1
  token_bound_cidrs            = local.cidrs
  token_explicit_max_ttl       = 90061 * local.n
  token_max_ttl                = 5 * local.seconds
  token_no_default_policy      = true
  token_num_uses               = 10 * local.n
  token_period                 = 61 * local.n
  token_policies               = local.unsorted
  token_ttl                    = 90 * local.n
  token_type                   = "service"
  alias_metadata               = { Team = local.word }
}

resource "vault_auth_backend" "optional_kubernetes" {
  type = "kubernetes"
  path = "opt-kubernetes"
}

resource "vault_kubernetes_auth_backend_config" "optional" {
  backend                = vault_auth_backend.optional_kubernetes.path
  kubernetes_host        = "https://127.0.0.1:${local.n}/"
  kubernetes_ca_cert     = var.changed ? chomp(local.certificate) : local.certificate
  pem_keys               = [chomp(local.public_key), chomp(local.certificate)]
  issuer                 = "https://${local.word}.example.com/"
  disable_iss_validation = var.changed
  disable_local_ca_jwt   = true
  token_reviewer_jwt     = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJhIn0.c2ln"
}

resource "vault_kubernetes_auth_backend_role" "optional" {
  backend                                  = vault_auth_backend.optional_kubernetes.path
  role_name                                = "Optional"
  audience                                 = "Vault"
  bound_service_account_names              = local.unsorted
  bound_service_account_namespaces         = local.unsorted
  bound_service_account_namespace_selector = var.changed ? "matchLabels:\n  team: a\n" : jsonencode({ matchLabels = { team = "b" } })
  token_bound_cidrs                        = local.cidrs
  token_explicit_max_ttl                   = 90061 * local.n
  token_max_ttl                            = 5 * local.seconds
  token_no_default_policy                  = true
  token_num_uses                           = 10 * local.n
  token_period                             = 61 * local.n
  token_policies                           = local.unsorted
  token_ttl                                = 90 * local.n
  token_type                               = "service"
  alias_metadata                           = { Team = local.word }
}

resource "vault_ldap_auth_backend" "optional" {
  path                        = "opt-ldap"
  local                       = true
  disable_remount             = true
  url                         = "ldaps://127.0.0.1:2,ldap://127.0.0.1:1"
  binddn                      = "CN=Reader, DC=Example,DC=com"
  bindpass_wo                 = local.word
  bindpass_wo_version         = local.n
  userdn                      = "OU=People,DC=Example,DC=com"
  userattr                    = "samaccountname"
  groupattr                   = "memberOf"
  groupfilter                 = "(member={{.UserDN}})\n"
  upndomain                   = "Example.COM"
  discoverdn                  = true
  use_token_groups            = true
  anonymous_group_search      = true
  enable_samaccountname_login = true
  insecure_tls                = var.changed
  dereference_aliases         = var.changed ? "always" : "finding"
  max_page_size               = 100 * local.n
  certificate                 = local.certificate
  client_tls_cert             = local.certificate
  client_tls_key              = local.private_key
  token_bound_cidrs           = local.cidrs
  token_explicit_max_ttl      = 90061 * local.n
  token_max_ttl               = 5 * local.seconds
  token_no_default_policy     = true
  token_num_uses              = 10 * local.n
  token_period                = 61 * local.n
  token_policies              = local.unsorted
  token_ttl                   = 90 * local.n
  token_type                  = "service"
  alias_metadata              = { Team = local.word }
  tune {
    listing_visibility          = "hidden"
    audit_non_hmac_request_keys = local.mixed
    passthrough_request_headers = ["x-zeta", "X-${local.word}"]
  }
}

resource "vault_ldap_auth_backend_group" "optional" {
  backend   = vault_ldap_auth_backend.optional.path
  groupname = "Mixed Case"
  policies  = local.unsorted
}

resource "vault_ldap_auth_backend_user" "optional" {
  backend  = vault_ldap_auth_backend.optional.path
  username = "Ann@Example.com"
  groups   = local.unsorted
  policies = local.unsorted
}

resource "vault_token_auth_backend_role" "optional" {
  role_name                = "Optional"
  allowed_policies         = local.unsorted
  disallowed_policies_glob = ["z*", "a*"]
  allowed_entity_aliases   = local.unsorted
  renewable                = var.changed
  token_bound_cidrs        = local.cidrs
  token_explicit_max_ttl   = 90061 * local.n
  token_no_default_policy  = true
  token_num_uses           = 10 * local.n
  token_period             = 61 * local.n
  token_type               = "service"
}

resource "vault_token" "periodic" {
  policies        = local.unsorted
  period          = "90m"
  renew_increment = 3600
  renew_min_lease = 60
  display_name    = "optional"
}

resource "vault_token" "wrapped" {
  policies     = ["zeta"]
  ttl          = "5400"
  wrapping_ttl = "1h30m"
}
