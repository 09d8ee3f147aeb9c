# The files optional*.tf set the remaining optional arguments. Their values are awkward on purpose, so that a server that normalizes them shows a change:
# heredocs with a last newline, unsorted lists, mixed case, single addresses, and durations in several forms. The keys are throwaway keys.
locals {
  unsorted        = ["zeta", local.word, "alpha"]
  mixed           = ["Zeta", local.word, "Alpha"]
  cidrs           = ["192.168.0.0/24", "10.0.0.${local.n}", "127.0.0.0/8", "2001:db8::/32"]
  certificate     = <<-EOT
    -----BEGIN CERTIFICATE-----
    MIIBgDCCASWgAwIBAgIUdtArLCFOX6P688wde0toyH+FxogwCgYIKoZIzj0EAwIw
    FDESMBAGA1UEAwwJVGhyb3dhd2F5MCAXDTI2MTIyNjE0NDMxM1oYDzIxMjYxMjAy
    MTQ0MzEzWjAUMRIwEAYDVQQDDAlUaHJvd2F3YXkwWTATBgcqhkjOPQIBBggqhkjO
    PQMBBwNCAATy8FwgSXKMOFBZTw0lgRaqENX58bT/GkQQ6Vq9LLcFDgB3NJHUw/Jj
    8EhKQ5QRnqvy5xukIQ/ARB8DQa4G8JCwo1MwUTAdBgNVHQ4EFgQUBQu4SlhfjDpN
    ZTWTu5Ka/sMrmRkwHwYDVR0jBBgwFoAUBQu4SlhfjDpNZTWTu5Ka/sMrmRkwDwYD
    VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEAhLO1b+fGmQx/koIkb0gU
    t7nWGXSZvkf+uE7GBSvfJKECIQCR2ull6+1ypNZmr9t0/KRi6vimGNbJ8HrSzPYu
    T5JhEQ==
    -----END CERTIFICATE-----
  EOT
  private_key     = <<-EOT
    -----BEGIN PRIVATE KEY-----
    MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgKw0pcnuWZbw+y85f
    ShGJVP4yT2cD5jIFoia8pw7gUTChRANCAATy8FwgSXKMOFBZTw0lgRaqENX58bT/
    GkQQ6Vq9LLcFDgB3NJHUw/Jj8EhKQ5QRnqvy5xukIQ/ARB8DQa4G8JCw
    -----END PRIVATE KEY-----
  EOT
  public_key      = <<-EOT
    -----BEGIN PUBLIC KEY-----
    MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE8vBcIElyjDhQWU8NJYEWqhDV+fG0
    /xpEEOlavSy3BQ4AdzSR1MPyY/BISkOUEZ6r8ucbpCEPwEQfA0GuBvCQsA==
    -----END PUBLIC KEY-----
  EOT
  ssh_private_key = <<-EOT
    -----BEGIN OPENSSH PRIVATE KEY-----
    b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQAAAAAAAAABAAAAMwAAAAtzc2gtZW
    QyNTUxOQAAACAzbfXhGZmudzHKvmBfipUZUbb3170VAC8Uwa6gs1JL2AAAAJDl1/Kg5dfy
    oAAAAAtzc2gtZWQyNTUxOQAAACAzbfXhGZmudzHKvmBfipUZUbb3170VAC8Uwa6gs1JL2A
    AAAEAHp+KpmMJeLwytdGE/LxKs4Gp1eZ/TBOsYN9PDM/IVTDNt9eEZma53Mcq+YF+KlRlR
    tvfXvRUALxTBrqCzUkvYAAAAB1Rlc3QgQ0EBAgMEBQY=
    -----END OPENSSH PRIVATE KEY-----
  EOT
  ssh_public_key  = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDNt9eEZma53Mcq+YF+KlRlRtvfXvRUALxTBrqCzUkvY Test CA"
}

resource "vault_mount" "optional" {
  path                         = "Opt/KV"
  type                         = "kv-v2"
  description                  = "Two\nlines\n"
  local                        = true
  seal_wrap                    = true
  external_entropy_access      = true
  force_no_cache               = true
  allowed_managed_keys         = []
  audit_non_hmac_request_keys  = local.mixed
  audit_non_hmac_response_keys = local.mixed
  allowed_response_headers     = ["x-zeta", "X-${local.word}"]
  passthrough_request_headers  = ["x-zeta", "X-${local.word}"]
}

resource "vault_kv_secret_backend_v2" "optional" {
  mount                = vault_mount.optional.path
  cas_required         = false
  delete_version_after = 90061 * local.n
}

resource "vault_kv_secret_v2" "optional" {
  mount     = vault_mount.optional.path
  name      = "Team A/certificate"
  data_json = jsonencode({ pem = local.certificate, big = 12345678901234, html = "<${local.word}>&" })
  custom_metadata {
    data = { Owner = " ${local.word} ", "a b" = "1" }
  }
}

resource "vault_kv_secret_v2" "cas" {
  mount     = vault_mount.optional.path
  name      = "cas"
  options   = { cas = 0 }
  data_json = jsonencode({ a = "b" })
  custom_metadata {
    cas_required = true
  }
}

resource "vault_kv_secret_v2" "write_only" {
  mount                = vault_mount.optional.path
  name                 = "write-only"
  data_json_wo         = jsonencode({ word = local.word })
  data_json_wo_version = local.n
}

resource "vault_generic_secret" "optional" {
  path                = "${vault_mount.optional.path}/generic"
  delete_all_versions = true
  data_json           = <<-EOT
    { "b": "${local.word}",  "a": [2, 1] }
  EOT
}

resource "vault_policy" "optional" {
  name   = "Optional"
  policy = "\n# Comment\r\npath \"secret/${local.word}\" {\r\n\tcapabilities = [\"update\", \"read\"]\r\n}\n\n"
}

resource "vault_password_policy" "optional" {
  name   = "Optional"
  policy = "\nlength = 2${local.n}\nrule \"charset\" {\n\tcharset = \"zyxABC\"\n}\n\n"
}

resource "vault_audit" "optional" {
  type    = "file"
  path    = "Opt/audit"
  local   = true
  options = { file_path = "discard", hmac_accessor = "false", format = "json", elide_list_responses = "true" }
}

resource "vault_audit_request_header" "optional" {
  name = "x-lower-CASE"
  hmac = var.changed
}

resource "vault_quota_rate_limit" "optional" {
  name = "Optional"
  path = "auth/${vault_auth_backend.optional.path}/"
  role = vault_approle_auth_backend_role.optional.role_name
  rate = 1000.5 * local.n
}

resource "vault_mount" "optional_transit" {
  path = "opt-transit"
  type = "transit"
}

resource "vault_transit_secret_backend_key" "optional" {
  for_each               = toset(["aes128-gcm96", "ed25519", "ecdsa-p384", "rsa-2048", "hmac"])
  backend                = vault_mount.optional_transit.path
  name                   = "Key.${each.key}"
  type                   = each.key
  key_size               = each.key == "hmac" ? 64 : null
  derived                = each.key == "ed25519"
  context                = each.key == "ed25519" ? base64encode("context") : null
  min_decryption_version = 1
  min_encryption_version = local.n - 1
  auto_rotate_period     = 90061 * local.n
  deletion_allowed       = true
}

resource "vault_mount" "optional_ssh" {
  count = 2
  path  = "opt-ssh${count.index}"
  type  = "ssh"
}

resource "vault_ssh_secret_backend_ca" "optional" {
  count       = 2
  backend     = vault_mount.optional_ssh[count.index].path
  private_key = local.ssh_private_key
  public_key  = count.index == 0 ? local.ssh_public_key : "${local.ssh_public_key}\n"
}

resource "vault_ssh_secret_backend_role" "optional_ca" {
  backend                     = vault_mount.optional_ssh[0].path
  name                        = "Ca"
  key_type                    = "ca"
  allow_user_certificates     = true
  allowed_users               = join(", ", local.mixed)
  allowed_domains             = "Example.org, example.com"
  default_extensions_template = true
  default_extensions          = { "login@example.com" = "{{identity.entity.name}}" }
  ttl                         = "${local.n}800"
  allowed_user_key_config {
    type    = "ec"
    lengths = [521, 256]
  }
}

resource "vault_ssh_secret_backend_role" "optional_otp" {
  backend           = vault_mount.optional_ssh[0].path
  name              = "otp"
  key_type          = "otp"
  default_user      = "Ubuntu"
  cidr_list         = "192.168.0.0/16,10.0.0.${local.n}/32"
  exclude_cidr_list = ["192.168.9.0/24", "192.168.${local.n}.1/32"]
  port              = 2220 + local.n
}

resource "vault_database_secrets_mount" "optional" {
  path                      = "opt-db"
  description               = local.word
  default_lease_ttl_seconds = local.seconds
  max_lease_ttl_seconds     = 2 * local.seconds
  local                     = true
  seal_wrap                 = true
  postgresql {
    name                    = "Main"
    plugin_name             = "postgresql-database-plugin"
    connection_url          = "host=127.0.0.1 port=1 user={{username}} password={{password}} dbname=${local.word}"
    username                = "Admin"
    password                = "not one"
    verify_connection       = false
    allowed_roles           = local.mixed
    disable_escaping        = true
    password_authentication = "scram-sha-256"
    password_policy         = vault_password_policy.optional.name
    max_open_connections    = 3
    max_idle_connections    = 5 * local.n
    max_connection_lifetime = 90 * local.n
    username_template       = "{{.RoleName}}-{{random 8}}\n"
  }
}

resource "vault_mount" "optional_db" {
  path = "opt-db2"
  type = "database"
}

resource "vault_database_secret_backend_connection" "optional" {
  backend           = vault_mount.optional_db.path
  name              = "tls"
  verify_connection = false
  allowed_roles     = local.mixed
  postgresql {
    connection_url      = "postgresql://{{username}}:{{password}}@127.0.0.1:1/${local.word}?sslmode=verify-full"
    username            = "admin"
    password_wo         = local.word
    password_wo_version = local.n
    tls_ca              = local.certificate
    tls_certificate     = local.certificate
    private_key         = local.private_key
  }
}

resource "vault_database_secret_backend_role" "optional" {
  backend             = vault_mount.optional_db.path
  name                = "Alpha"
  db_name             = vault_database_secret_backend_connection.optional.name
  creation_statements = ["SELECT 2, 1; SELECT '${local.word}';"]
  credential_type     = "password"
  credential_config   = { password_policy = vault_password_policy.optional.name }
}

data "vault_ssh_secret_backend_sign" "optional" {
  path             = vault_ssh_secret_backend_ca.optional[0].backend
  name             = vault_ssh_secret_backend_role.signing.name
  public_key       = local.ssh_public_key
  valid_principals = "zeta,Alpha"
  ttl              = "10m"
}

resource "vault_ssh_secret_backend_role" "signing" {
  backend                 = vault_mount.optional_ssh[0].path
  name                    = "signing"
  key_type                = "ca"
  allow_user_certificates = true
  allowed_users           = "*"
}
