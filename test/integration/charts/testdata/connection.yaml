apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata: {name: mine}
spec: {address: "http://vault:8200"}
