apiVersion: v2
name: vault
version: 0.1.1
appVersion: 0.1.1-dev
description: Strongroom, a secrets server that is compatible with Vault's clients, charts and manifests
type: application
kubeVersion: ">= 1.20.0-0"
keywords: [strongroom, vault, secrets, security, encryption]
annotations:
  licenses: MPL-2.0
