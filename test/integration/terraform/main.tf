# One of every resource and data source that Strongroom serves. Each argument has two values: `-var changed=true` gives it the other.
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}

provider "vault" {}

variable "changed" {
  type    = bool
  default = false
}

locals {
  n        = var.changed ? 2 : 1
  word     = var.changed ? "second" : "first"
  seconds  = var.changed ? 7200 : 3600
  policies = var.changed ? ["default", "reader"] : ["reader"]
  networks = var.changed ? ["10.0.0.0/8"] : ["10.1.0.0/16", "192.168.0.0/24"]
}
