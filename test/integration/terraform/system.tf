resource "vault_policy" "reader" {
  name   = "reader"
  policy = data.vault_policy_document.reader.hcl
}

data "vault_policy_document" "reader" {
  rule {
    path         = "secret/data/${local.word}/*"
    capabilities = var.changed ? ["read", "list"] : ["read"]
    description  = "what the ${local.word} team reads"
  }
  rule {
    path                = "secret/data/limited"
    capabilities        = ["create", "update"]
    required_parameters = ["data"]
    min_wrapping_ttl    = "1s"
    max_wrapping_ttl    = "90s"
    allowed_parameter {
      key   = "data"
      value = []
    }
    denied_parameter {
      key   = "options"
      value = ["a"]
    }
  }
}

resource "vault_password_policy" "words" {
  name   = "words"
  policy = <<-EOT
    length = ${20 + local.n}
    rule "charset" {
      charset   = "abcdefghij"
      min-chars = 1
    }
  EOT
}

resource "vault_namespace" "team" {
  path            = "team"
  custom_metadata = { owner = local.word }
}

resource "vault_policy" "inner" {
  namespace = vault_namespace.team.path
  name      = "inner"
  policy    = "path \"secret/*\" { capabilities = [\"read\"] }"
}

resource "vault_mount" "inner" {
  namespace   = vault_namespace.team.path
  path        = "secret"
  type        = "kv-v2"
  description = local.word
}

resource "vault_namespace" "below" {
  namespace = vault_namespace.team.path
  path      = "below"
}

data "vault_namespace" "team" {
  path = vault_namespace.team.path
}

data "vault_namespaces" "all" {
  recursive  = false # with true the provider sends later requests to the namespace that it listed last
  depends_on = [vault_namespace.below]
}

resource "vault_audit" "file" {
  type        = "file"
  path        = "terraform"
  description = "what Terraform asks"
  options = {
    file_path = "discard"
    log_raw   = "false"
  }
}

resource "vault_audit_request_header" "trace" {
  name = "X-Trace"
  hmac = var.changed
}

resource "vault_sys_config_cors" "pages" {
  allowed_origins = ["https://${local.word}.example.com"]
  allowed_headers = ["X-Own-${local.word}"]
}

data "vault_sys_config_cors" "pages" {
  depends_on = [vault_sys_config_cors.pages]
}

resource "vault_quota_config" "all" {
  enable_rate_limit_response_headers = var.changed
  enable_rate_limit_audit_logging    = var.changed
  rate_limit_exempt_paths            = ["sys/generate-recovery-token/attempt", "sys/generate-recovery-token/update", "sys/generate-root/attempt", "sys/generate-root/update", "sys/health", "sys/seal-status", "sys/unseal"]
}

resource "vault_quota_rate_limit" "some" {
  name           = "some"
  path           = "${vault_mount.kv.path}/"
  rate           = 1000 + local.n
  interval       = 10 * local.n
  block_interval = 60 * local.n
}

resource "vault_quota_lease_count" "many" {
  name       = "many"
  max_leases = 1000 * local.n
}

resource "vault_raft_autopilot" "all" {
  cleanup_dead_servers               = var.changed
  dead_server_last_contact_threshold = "${24 * local.n}h0m0s"
  last_contact_threshold             = "${10 * local.n}s"
  max_trailing_logs                  = 1000 * local.n
  min_quorum                         = 3
  server_stabilization_time          = "${10 * local.n}s"
}

data "vault_raft_autopilot_state" "now" {}
