resource "vault_identity_entity" "ann" {
  name     = "ann"
  policies = local.policies
  metadata = { team = local.word }
  disabled = var.changed
}

resource "vault_identity_entity" "bob" {
  name              = "bob"
  external_policies = true
}

resource "vault_identity_entity_policies" "bob" {
  entity_id = vault_identity_entity.bob.id
  exclusive = false
  policies  = local.policies
}

resource "vault_identity_entity_alias" "ann" {
  name            = "ann"
  mount_accessor  = vault_auth_backend.userpass.accessor
  canonical_id    = vault_identity_entity.ann.id
  custom_metadata = { team = local.word }
}

resource "vault_identity_group" "inside" {
  name                      = "inside-${local.word}"
  type                      = "internal"
  policies                  = local.policies
  metadata                  = { team = local.word }
  member_entity_ids         = var.changed ? [vault_identity_entity.ann.id, vault_identity_entity.bob.id] : [vault_identity_entity.ann.id]
  external_member_group_ids = true
}

resource "vault_identity_group" "members" {
  name                       = "members"
  external_policies          = true
  external_member_entity_ids = true
}

resource "vault_identity_group_policies" "members" {
  group_id  = vault_identity_group.members.id
  exclusive = true
  policies  = local.policies
}

resource "vault_identity_group_member_entity_ids" "members" {
  group_id          = vault_identity_group.members.id
  exclusive         = true
  member_entity_ids = [vault_identity_entity.bob.id]
}

resource "vault_identity_group_member_group_ids" "inside" {
  group_id         = vault_identity_group.inside.id
  exclusive        = true
  member_group_ids = [vault_identity_group.members.id]
}

resource "vault_identity_group" "outside" {
  name     = "outside"
  type     = "external"
  policies = local.policies
}

resource "vault_identity_group_alias" "outside" {
  name           = "outside-${local.word}"
  mount_accessor = vault_auth_backend.userpass.accessor
  canonical_id   = vault_identity_group.outside.id
}

data "vault_identity_entity" "ann" {
  entity_id  = vault_identity_entity.ann.id
  depends_on = [vault_identity_entity_alias.ann]
}
data "vault_identity_group" "inside" {
  group_name = vault_identity_group.inside.name
}
