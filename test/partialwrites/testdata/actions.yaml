# The routes that accept a write but have no entry in objects.yaml, by reason.
# Each word is a regular expression in which * is a path parameter. Spell out the names, so that a new route matches none.

They log in, or issue, renew or revoke a credential: >
  auth/(approle|cert|github|jwt|kubernetes)/login auth/(ldap|userpass)/login/* auth/jwt/oidc/(auth_url|callback|poll)
  auth/approle/role/*/(custom-)?secret-id auth/approle/role/*/secret-id(-accessor)?/destroy
  auth/token/create(-orphan|/*)? auth/token/(renew|revoke)(-accessor|-self)? auth/token/revoke-orphan
  identity/mfa/(passkeys|authenticators/*) identity/mfa/method/totp/(admin-destroy|admin-generate|generate|self-enroll)
  identity/mfa/method/webauthn/(admin-destroy|challenge|self-enroll) identity/oidc/provider/*/(authorize|token)
  kubernetes/creds/* ssh/(creds|issue|sign)/* ssh/verify totp/code/*
  pki/(issuer/*/)?(issue/*|sign/*|sign-verbatim(/*)?|revoke) pki/revoke-with-key
  pki/(root|issuer/*)/sign-(intermediate|self-issued) pki/issuer/*/(resign-crls|sign-revocation-list)
  sys/(leases/)?(renew|revoke)(/*)? sys/(leases/)?revoke-(force|prefix)/* sys/mfa/validate sys/wrapping/(wrap|rewrap|unwrap)

They look something up, or compute a response: >
  auth/approle/role/*/secret-id(-accessor)?/lookup auth/token/lookup(-accessor|-self)? auth/userpass/users/*/check-password
  identity/lookup/(entity|group) identity/oidc/(introspect|provider/*/userinfo) pki/(unified-)?ocsp ssh/lookup
  sys/access/(dry-run/*|explain) sys/audit-hash/* sys/capabilities(-accessor|-self)? sys/decode-token sys/generate-root/check
  sys/internal/(specs/openapi|ui/search) sys/(leases|wrapping)/lookup sys/storage/export
  (sys/tools|transit)/(hash|random)(/*){0,2} transit/(cmac|datakeys?|decrypt|encrypt|hmac|rewrap|sign|verify)(/*){1,2} transit/keys/*/csr

They create an object or a key version: >
  pki/config/ca pki/intermediate/(cross-sign|generate/*|set-signed) pki/issuers/generate/(intermediate|root)/*
  pki/issuers/import/(bundle|cert) pki/keys/generate/(exported|internal|kms|*) pki/keys/import pki/root/(generate|rotate)/*
  identity/mfa/method/(totp|webauthn) sys/audit/* transit/keys/*/(import|import_version)

They rotate, reload, move, merge, lock, delete or restore objects: >
  auth/approle/tidy/secret-id auth/token/tidy auth/ldap/(config/)?rotate-root
  database/(reload|reset|rotate-role|rotate-root)/* ldap/(rotate-role/*|rotate-root)
  identity/entity/(batch-delete|merge) identity/oidc/key/*/rotate pki/crl/rotate(-delta)? pki/tidy(-cancel)?
  secret/(delete|destroy|undelete)/* transit/keys/*/(rotate|soft-delete-restore) transit/restore(/*)?
  sys/leases/tidy sys/locked-users/*/unlock/* sys/namespaces/api-lock/(un)?lock(/*)? sys/plugins/reload/(backend|*/*) sys/remount

They operate the cluster: >
  sys/(init|seal|unseal|step-down) sys/generate-root(/attempt|/update)? sys/rekey(-recovery-key)?/(first|init|update|verify)
  sys/rotate(/keyring)? sys/seals/(apply|update) sys/kubernetes/report sys/storage/import-in-place
  sys/storage/raft/(bootstrap/(answer|challenge)|cluster-ca/rotate|join|remove-peer)
  sys/storage/raft/snapshot(-force|-import|-load)? sys/storage/raft/snapshot-auto/(resume|run|snapshot-load)/*

They take signed ACME messages instead of fields: >
  pki/(issuer/*/)?(roles/*/)?acme/(account/*|authorization/*|challenge/*/*|key-change|new-(account|eab|order)|revoke-cert)
  pki/(issuer/*/)?(roles/*/)?acme/(orders|order/*(/cert|/finalize)?)

They set a single value: >
  auth/cert/crls/* auth/userpass/self/password pki/acme/mgmt/account/keyid/* sys/loggers(/*)? sys/plugins/pins/*/*
  transit/keys/*/set-certificate

They reject every write: >
  identity/mfa/method/(duo|okta|pingid)(/*)? identity/(mfa|mfa/method|oidc)/* ldap/(creds|library|role)/*
  pki/(cel|cmp|est|scep)/* secret/* sys/internal/counters/*

It asks a real plugin for its type, and then runs the handler of sys/plugins/catalog/*/*: sys/plugins/catalog/*
