# Every kind of seal that a pod can have beside key shares. The server's parser reads the result.
server:
  ha: {enabled: true, raft: {enabled: true}}
  peerUnseal: {enabled: true}
  tpm: {resource: squat.ai/tpm, group: 113}
  seals:
    - {type: tpm, config: {pcrs: "7"}}
    - {type: awskms, config: {region: eu-west-1, kms_key_id: alias/strongroom}}
    - {type: gcpckms, config: {project: my-project, region: global, key_ring: strongroom, crypto_key: unseal}, secretName: google, secretKeys: [credentials]}
    - {type: azurekeyvault, config: {vault_name: my-vault, key_name: unseal}}
    - {type: pkcs11, config: {lib: /usr/lib/softhsm/libsofthsm2.so, token_label: strongroom, key_label: unseal}, secretName: hsm, secretKeys: [pin]}
    - {type: static, config: {current_key_id: "1"}, secretName: unseal, secretKeys: [current_key]}
    - {type: shamir}
