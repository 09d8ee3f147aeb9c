# Of a PostgreSQL with the user "own"; without it, the connection is not verified and there is no static role.
variable "database" {
  type    = string
  default = ""
}

resource "vault_mount" "db" {
  path = "tf-db"
  type = "database"
}

resource "vault_database_secret_backend_connection" "pg" {
  backend                  = vault_mount.db.path
  name                     = "pg"
  allowed_roles            = ["app", "own", local.word]
  verify_connection        = var.database != ""
  password_policy          = vault_password_policy.words.name
  root_rotation_statements = ["ALTER ROLE \"{{name}}\" WITH PASSWORD '{{password}}'"]
  postgresql {
    connection_url          = "postgresql://{{username}}:{{password}}@${var.database == "" ? "127.0.0.1:1/postgres" : var.database}?sslmode=disable&application_name=${local.word}"
    username                = "admin"
    password                = "word"
    max_open_connections    = 4 * local.n
    max_idle_connections    = 0
    max_connection_lifetime = local.seconds
    username_template       = "{{.RoleName}}-{{random ${8 + local.n}}}"
  }
}

resource "vault_database_secret_backend_role" "app" {
  backend               = vault_mount.db.path
  name                  = "app"
  db_name               = vault_database_secret_backend_connection.pg.name
  creation_statements   = ["CREATE ROLE \"{{name}}\" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'", "GRANT ${local.word} TO \"{{name}}\""]
  revocation_statements = ["DROP ROLE \"{{name}}\" -- ${local.word}"]
  rollback_statements = [<<-EOT
    DROP ROLE "{{name}}" -- ${local.word}
  EOT
  ]
  renew_statements = ["ALTER ROLE \"{{name}}\" VALID UNTIL '{{expiration}}' -- ${local.word}"]
  default_ttl      = local.seconds
  max_ttl          = 10 * local.seconds
}

resource "vault_database_secret_backend_static_role" "own" {
  count               = var.database == "" ? 0 : 1
  backend             = vault_mount.db.path
  name                = "own"
  db_name             = vault_database_secret_backend_connection.pg.name
  username            = "own"
  rotation_period     = 24 * local.seconds
  rotation_statements = ["ALTER USER \"{{name}}\" WITH PASSWORD '{{password}}' -- ${local.word}"]
}

resource "vault_database_secrets_mount" "both" {
  path = "tf-db2"
  postgresql {
    name              = "pg"
    connection_url    = "postgresql://{{username}}:{{password}}@127.0.0.1:1/${local.word}"
    username          = "admin"
    password          = "not one"
    verify_connection = false
    allowed_roles     = ["*"]
  }
}
