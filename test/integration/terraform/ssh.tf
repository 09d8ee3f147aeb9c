resource "vault_mount" "ssh" {
  path = "tf-ssh"
  type = "ssh"
}

resource "vault_ssh_secret_backend_ca" "ssh" {
  backend              = vault_mount.ssh.path
  generate_signing_key = true
  key_type             = "ed25519"
}

resource "vault_ssh_secret_backend_role" "ca" {
  backend                  = vault_mount.ssh.path
  name                     = "ca"
  key_type                 = "ca"
  allow_user_certificates  = true
  allow_host_certificates  = var.changed
  allow_bare_domains       = var.changed
  allow_subdomains         = var.changed
  allow_user_key_ids       = var.changed
  allow_empty_principals   = var.changed
  allowed_users            = "${local.word},ubuntu"
  allowed_users_template   = var.changed
  allowed_domains          = "${local.word}.example.com"
  allowed_domains_template = var.changed
  allowed_critical_options = "force-command,${local.word}"
  allowed_extensions       = "permit-pty,${local.word}"
  default_user             = local.word
  default_user_template    = var.changed
  default_extensions       = { "permit-pty" = "", "login@example.com" = local.word }
  default_critical_options = { "source-address" = local.networks[0] }
  key_id_format            = "${local.word}-{{token_display_name}}"
  algorithm_signer         = "default"
  not_before_duration      = 30 * local.n
  ttl                      = local.seconds
  max_ttl                  = 2 * local.seconds
  allowed_user_key_config {
    type    = "rsa"
    lengths = [1024 * (local.n + 1), 4096]
  }
  allowed_user_key_config {
    type    = "ed25519"
    lengths = [0]
  }
}

resource "vault_ssh_secret_backend_role" "otp" {
  backend       = vault_mount.ssh.path
  name          = "otp"
  key_type      = "otp"
  default_user  = local.word
  allowed_users = "${local.word},ubuntu"
  cidr_list     = join(",", local.networks)
}
