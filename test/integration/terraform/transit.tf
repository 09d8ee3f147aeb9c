resource "vault_mount" "transit" {
  path = "tf-transit"
  type = "transit"
}

resource "vault_transit_secret_cache_config" "all" {
  backend = vault_mount.transit.path
  size    = 500 * local.n
}

resource "vault_transit_secret_backend_key" "data" {
  backend                = vault_mount.transit.path
  name                   = "data"
  type                   = "aes256-gcm96"
  deletion_allowed       = true
  exportable             = var.changed
  allow_plaintext_backup = var.changed
  auto_rotate_period     = local.seconds
}

resource "vault_transit_secret_backend_key" "derived" {
  backend               = vault_mount.transit.path
  name                  = "derived"
  type                  = "chacha20-poly1305"
  derived               = true
  convergent_encryption = true
  deletion_allowed      = true
}

resource "vault_transit_secret_backend_key" "signing" {
  backend          = vault_mount.transit.path
  name             = "signing"
  type             = "ecdsa-p256"
  deletion_allowed = true
}

data "vault_transit_encrypt" "text" {
  backend   = vault_mount.transit.path
  key       = vault_transit_secret_backend_key.data.name
  plaintext = "hello"
}

data "vault_transit_decrypt" "text" {
  backend    = vault_mount.transit.path
  key        = vault_transit_secret_backend_key.data.name
  ciphertext = data.vault_transit_encrypt.text.ciphertext
}

data "vault_transit_sign" "text" {
  path  = vault_mount.transit.path
  name  = vault_transit_secret_backend_key.signing.name
  input = base64encode("hello")
}

data "vault_transit_verify" "text" {
  path      = vault_mount.transit.path
  name      = vault_transit_secret_backend_key.signing.name
  input     = base64encode("hello")
  signature = data.vault_transit_sign.text.signature
}

output "decrypted" {
  value     = data.vault_transit_decrypt.text.plaintext
  sensitive = true
}
output "verified" { value = data.vault_transit_verify.text.valid }
