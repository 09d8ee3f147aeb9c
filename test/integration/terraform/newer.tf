# Resources that provider 5.9, which conda-forge has, does not support. The test leaves this file out for such a provider.
resource "vault_userpass_auth_backend_user" "ann" {
  mount               = vault_auth_backend.userpass.path
  username            = "ann"
  password_wo         = "word-${local.word}"
  password_wo_version = local.n
  token_policies      = local.policies
  token_ttl           = local.seconds
  token_max_ttl       = 5 * local.seconds
  token_bound_cidrs   = local.networks
}

resource "vault_config_ui_header" "robots" {
  name   = "X-Robots-Tag"
  values = [local.word]
}
