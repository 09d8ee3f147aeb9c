apiVersion: v2
name: vault
version: 0.1.0
appVersion: 0.1.0-dev
description: Strongroom, a secrets server that is compatible with Vault's clients, charts and manifests
type: application
kubeVersion: ">= 1.20.0-0"
keywords: [strongroom, vault, secrets, security, encryption]
annotations:
  licenses: MPL-2.0
