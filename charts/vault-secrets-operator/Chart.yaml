apiVersion: v2
name: vault-secrets-operator
description: Strongroom's operator, which syncs secrets from a Strongroom or Vault server into Kubernetes Secrets
type: application
version: 0.1.1
appVersion: 0.1.1-dev
kubeVersion: ">= 1.20.0-0"
keywords: [secrets, vault, strongroom, operator]
annotations:
  licenses: MPL-2.0
