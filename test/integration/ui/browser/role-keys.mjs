// The commands and forms that generate a key fit their role.
import { execFileSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { api, both, enter, expect, keys, nodes, tokenWith } from './lib.mjs'
import { block, press, withCa } from './pki-lib.mjs'

async function runCsrCommand(page) {
  const cwd = mkdtempSync(join(process.env.HOME, 'csr-'))
  const env = { PATH: process.env.PATH, HOME: cwd, VAULT_BIN: process.env.VAULT_BIN, VAULT_ADDR: nodes[0], VAULT_TOKEN: keys.root }
  const script = `vault() { "$VAULT_BIN" "$@"; }\n${await block(page, 'Create and sign a CSR')}`
  execFileSync('sh', ['-ec', script], { cwd, env, stdio: 'pipe' })
}

export const pki = () => withCa('role-keys', async () => {
  const roles = { ec: { key_bits: 384, use_csr_common_name: false }, ed25519: {}, rsa: { key_bits: 3072 } }
  for (const [key_type, more] of Object.entries(roles)) await api('POST', `role-keys/roles/${key_type}`, { allow_any_name: true, ttl: '1h', key_type, ...more })
  await runCsrCommand(await enter(keys.root, '/secrets/role-keys%2F/show/roles/ec?tab=use'))

  const signer = await enter(await tokenWith({ 'role-keys/sign/*': ['update'] }, 'role-keys'), '/secrets/role-keys%2F/show/roles/ed25519?tab=use')
  await signer.getByLabel('Key to generate').selectOption('Ed25519')
  await both(signer, 'pki-unreadable-role')
  await runCsrCommand(signer)
  await api('DELETE', 'sys/policies/acl/role-keys')

  await api('POST', 'sys/mounts/role-keys/tune', { allowed_response_headers: ['Replay-Nonce', 'Link', 'Location'] })
  await api('POST', 'role-keys/config/cluster', { path: `${nodes[0]}/v1/role-keys` })
  await api('POST', 'role-keys/config/acme', { enabled: true, default_directory_policy: 'role:rsa' })
  const acme = await enter(keys.root, '/secrets/role-keys%2F/list/?tab=acme')
  const certbot = acme.getByRole('group', { name: 'Example with certbot', exact: true })
  await expect(certbot, 'the command for the role of the default directory').toContainText('--key-type rsa --rsa-key-size 3072')
})

export async function ssh() {
  await api('POST', 'sys/mounts/key-limits', { type: 'ssh' })
  try {
    await api('POST', 'key-limits/config/ca', { key_type: 'ed25519' })
    await api('POST', 'key-limits/roles/ec', { key_type: 'ca', allow_user_certificates: true, allowed_users: 'ada', allowed_user_key_lengths: { ec: 384 } })
    const page = await enter(keys.root, '/secrets/key-limits%2F/show/roles/ec?tab=issue')
    await press(page, 'Issue')
    await page.getByRole('button', { name: 'Download private key' }).waitFor()
  } finally {
    await api('DELETE', 'sys/mounts/key-limits')
  }
}
