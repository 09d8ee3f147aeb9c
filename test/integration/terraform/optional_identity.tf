resource "vault_identity_entity" "optional" {
  name     = "Mixed Case"
  policies = local.mixed
  metadata = { Team = " ${local.word}\n" }
}

resource "vault_identity_entity_alias" "optional" {
  name           = "Mixed@Example.com"
  mount_accessor = vault_auth_backend.optional_cert.accessor
  canonical_id   = vault_identity_entity.optional.id
}

resource "vault_identity_group" "optional_member" {
  count = 2
  name  = "Member ${count.index}"
}

resource "vault_identity_group" "optional" {
  name             = "Mixed Case"
  policies         = local.mixed
  member_group_ids = slice(vault_identity_group.optional_member[*].id, 0, local.n)
}

resource "vault_identity_mfa_totp" "optional" {
  issuer                  = "Example ${local.word}"
  algorithm               = var.changed ? "SHA512" : "SHA256"
  digits                  = var.changed ? 8 : 6
  key_size                = 20 * local.n
  max_validation_attempts = 3 * local.n
  period                  = 45 * local.n
  qr_size                 = 150 * local.n
  skew                    = 1
}

resource "vault_identity_mfa_login_enforcement" "optional" {
  name                  = "Optional"
  mfa_method_ids        = [vault_identity_mfa_totp.optional.method_id]
  auth_method_accessors = [vault_auth_backend.optional_cert.accessor]
  auth_method_types     = var.changed ? ["ldap", "cert"] : ["ldap"]
  identity_entity_ids   = [vault_identity_entity.optional.id]
  identity_group_ids    = [vault_identity_group.optional.id]
}

resource "vault_identity_oidc" "optional" {
  issuer = "https://${local.word}.example.com:8200"
}

resource "vault_identity_oidc_key" "optional" {
  name               = "Optional"
  algorithm          = var.changed ? "ES384" : "ES256"
  rotation_period    = 90061 * local.n
  verification_ttl   = 90061 * local.n
  allowed_client_ids = ["zeta", "*", "Alpha"]
}

resource "vault_identity_oidc_key" "shared" {
  name      = "shared"
  algorithm = "EdDSA"
}

resource "vault_identity_oidc_role" "generated_id" {
  name = "generated-id"
  key  = vault_identity_oidc_key.shared.name
}

resource "vault_identity_oidc_key_allowed_client_id" "shared" {
  key_name          = vault_identity_oidc_key.shared.name
  allowed_client_id = vault_identity_oidc_role.generated_id.client_id
}

resource "vault_identity_oidc_role" "optional" {
  name      = "Optional"
  key       = vault_identity_oidc_key.optional.name
  client_id = "Client-${local.word}"
  ttl       = 90 * local.n
  template  = <<-EOT
    { "${local.word}": {{identity.entity.name}} }
  EOT
}

resource "vault_identity_oidc_assignment" "optional" {
  name       = "Optional"
  entity_ids = [vault_identity_entity.optional.id]
  group_ids  = slice(vault_identity_group.optional_member[*].id, 0, local.n)
}

resource "vault_identity_oidc_scope" "optional" {
  name        = "Groups"
  description = "${local.word}\n"
  template    = <<-EOT
    { "${local.word}": {{identity.entity.groups.names}} }
  EOT
}

resource "vault_identity_oidc_client" "optional" {
  count            = 2
  name             = "client${count.index}"
  key              = vault_identity_oidc_key.optional.name
  client_type      = count.index == 0 ? "confidential" : "public"
  assignments      = [vault_identity_oidc_assignment.optional.name, "allow_all"]
  redirect_uris    = ["https://Z.example.com/${local.word}", "http://127.0.0.1:8251/callback"]
  id_token_ttl     = 90 * local.n
  access_token_ttl = 61 * local.n
}

resource "vault_identity_oidc_provider" "optional" {
  name               = "Optional"
  https_enabled      = var.changed
  issuer_host        = "${local.word}.example.com:8200"
  allowed_client_ids = vault_identity_oidc_client.optional[*].client_id
  scopes_supported   = [vault_identity_oidc_scope.optional.name]
}

data "vault_identity_oidc_client_creds" "optional" { name = vault_identity_oidc_client.optional[0].name }
data "vault_identity_oidc_openid_config" "optional" { name = vault_identity_oidc_provider.optional.name }
data "vault_identity_oidc_public_keys" "optional" { name = vault_identity_oidc_provider.optional.name }
