resource "vault_mount" "kv" {
  path                         = "tf/kv"
  type                         = "kv"
  description                  = "secrets of the ${local.word} team"
  default_lease_ttl_seconds    = local.seconds
  max_lease_ttl_seconds        = 10 * local.seconds
  listing_visibility           = var.changed ? "unauth" : "hidden"
  audit_non_hmac_request_keys  = [local.word]
  audit_non_hmac_response_keys = [local.word]
  allowed_response_headers     = ["X-${local.word}"]
  passthrough_request_headers  = ["X-${local.word}"]
  options                      = { version = "1" }
}

resource "vault_mount" "kv2" {
  path    = "tf/kv2"
  type    = "kv"
  options = { version = "2" }
}

resource "vault_kv_secret" "one" {
  path      = "${vault_mount.kv.path}/one/of two"
  data_json = jsonencode({ user = local.word, pass = "pa$$\"ä", count = local.n, deep = { list = [1, "2", true, null] } })
}

resource "vault_generic_secret" "two" {
  path      = "${vault_mount.kv.path}/two"
  data_json = jsonencode({ word = local.word })
}

resource "vault_generic_endpoint" "three" {
  path                 = "${vault_mount.kv.path}/three"
  data_json            = jsonencode({ word = local.word })
  ignore_absent_fields = true
}

resource "vault_kv_secret_backend_v2" "kv2" {
  mount                = vault_mount.kv2.path
  max_versions         = 5 * local.n
  delete_version_after = local.seconds
  cas_required         = false
}

resource "vault_kv_secret_v2" "four" {
  mount               = vault_mount.kv2.path
  name                = "apps/four"
  delete_all_versions = true
  data_json           = jsonencode({ word = local.word, n = local.n })
  custom_metadata {
    max_versions         = 3 * local.n
    delete_version_after = local.seconds
    data                 = { owner = local.word }
  }
}

data "vault_kv_secret" "one" { path = vault_kv_secret.one.path }
data "vault_generic_secret" "two" { path = vault_generic_secret.two.path }
data "vault_kv_secrets_list" "all" {
  path       = vault_mount.kv.path
  depends_on = [vault_kv_secret.one]
}
data "vault_kv_secret_v2" "four" {
  mount = vault_mount.kv2.path
  name  = vault_kv_secret_v2.four.name
}
data "vault_kv_secret_subkeys_v2" "four" {
  mount = vault_mount.kv2.path
  name  = vault_kv_secret_v2.four.name
}
data "vault_kv_secrets_list_v2" "apps" {
  mount      = vault_mount.kv2.path
  name       = "apps"
  depends_on = [vault_kv_secret_v2.four]
}
