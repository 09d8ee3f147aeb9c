// A token with a single right uses it on the PKI and transit pages, without an error or a note about other rights.
import { confirm } from './confirmations.mjs'
import { field, submit } from './form-fixtures.mjs'
import { absent, api, both, check, enter, equal, eventually, expect, keys, lacksText, nodes, settled, tokenWith, until } from './lib.mjs'
import { block, fact, newCsr, openssl, openTab, press, read, withCa, withNamespace } from './pki-lib.mjs'

const text = 'größer ✓'
const base64 = Buffer.from(text).toString('base64')

async function assertNoComplaint(page) {
  await lacksText(page.locator('main'), /denied|no access|may not|is not allowed to|requires “|Ask an administrator/i, 'the page complains')
  await absent(page.getByRole('alert'), 'alerts')
}

/** How each right is used on its page. `ns` prefixes API paths. */
function uses(ns, root) {
  const transit = async (path, body) => (await api('POST', `${ns}few-transit/${path}`, body)).data
  const result = (page) => page.getByRole('status').locator('code').filter({ hasText: /^vault:/ }).innerText()
  const run = async (page, inputs, action) => {
    for (const [label, value] of Object.entries(inputs)) await field(page, label).fill(value)
    await press(page, action)
  }
  const certificate = async (page, inputs, action) => {
    await run(page, inputs, action)
    openssl('verify -CAfile root.pem -verify_hostname a.example.com a.pem', { 'root.pem': root.certificate, 'a.pem': await block(page, 'Certificate') })
  }
  const decrypted = async (page, key, context) => (await transit(`decrypt/${key}`, { ciphertext: await result(page), context })).plaintext
  const encrypted = async () => (await transit('encrypt/k1', { plaintext: base64 })).ciphertext
  return {
    'few-pki/issue/web': (page) => certificate(page, { 'Common name': 'a.example.com' }, 'Issue'),
    'few-pki/sign/web': (page) => certificate(page, { CSR: newCsr('a.example.com') }, 'Sign'),
    'few-transit/encrypt/k1': async (page) => {
      await run(page, { Text: text }, 'Encrypt')
      equal(await decrypted(page, 'k1'), base64, 'the plaintext')
    },
    'few-transit/decrypt/k1': async (page) => {
      await run(page, { Ciphertext: await encrypted() }, 'Decrypt')
      await press(page, 'Show the plaintext')
      await page.getByText(text).waitFor()
    },
    'few-transit/encrypt/derived': async (page) => {
      await page.getByText('For a derived key').click()
      await run(page, { Text: text, Context: text }, 'Encrypt')
      equal(await decrypted(page, 'derived', base64), base64, 'the plaintext')
    },
    'few-transit/rewrap/k1': async (page) => {
      await run(page, { Ciphertext: await encrypted() }, 'Rewrap')
      equal(await decrypted(page, 'k1'), base64, 'the plaintext')
    },
    'few-transit/datakey/plaintext/k1': async (page) => {
      await press(page, 'Create data key')
      await press(page, 'Show the key, in base64')
      await page.getByText(await decrypted(page, 'k1')).waitFor()
    },
    'few-transit/sign/signer': async (page) => {
      await run(page, { Text: text }, 'Sign')
      check((await transit('verify/signer', { input: base64, signature: await result(page) })).valid, 'the signature is invalid')
    },
    'few-transit/verify/signer': async (page) => {
      await run(page, { Text: text, 'Signature or HMAC': (await transit('sign/signer', { input: base64 })).signature }, 'Verify')
      await page.getByText('The signature or HMAC is valid for this input and key.', { exact: true }).waitFor()
    },
    'few-transit/hmac/k1': async (page) => {
      await run(page, { Text: text }, 'HMAC')
      await eventually(() => result(page), (await transit('hmac/k1', { input: base64 })).hmac, 'the HMAC')
    },
  }
}

/** Checks that the command on the page names the namespace, and that the engine's page leads back to the record. */
async function checkSurroundings(page, ns, mount, name) {
  const isPki = mount === 'few-pki'
  await (isPki ? openTab(page, 'Use it') : page.getByText('From a terminal').click())
  const command = page.getByRole('group').filter({ hasText: 'vault write' }).last()
  await expect(command, 'the command').toContainText(`vault write ${ns && `-namespace=${ns.slice(0, -1)} `}${mount}/`)
  await page.getByRole('link', { name: `${mount}/` }).click()
  if (isPki) await confirm(page, 'Leave') // the private key was not saved
  await field(page, isPki ? 'Role name' : 'Key name').waitFor()
  await settled(page)
  await expect(page.getByText(/denied|no access/i), 'denials on the engine’s page').toHaveCount(0, { timeout: 3000 }) // before a toast expires
  await both(page, `pki-unlisted-${mount}`)
  await page.getByRole('link', { name: new RegExp(`^${name} `) }).click()
  await page.getByRole('heading', { name, level: 1 }).waitFor()
}

/** Tries the first `count` rights, each with a token of its own, starting from the start page. */
const tryRights = (ns, count) => withCa('few-pki', async (root) => {
  await api('POST', `${ns}sys/mounts/few-transit`, { type: 'transit' })
  for (const [name, body] of Object.entries({ k1: {}, derived: { derived: true }, signer: { type: 'ed25519' } })) await api('POST', `${ns}few-transit/keys/${name}`, body)
  for (const [i, [path, use]] of Object.entries(uses(ns, root)).slice(0, count).entries()) {
    await api('POST', `${ns}sys/policies/acl/one-right`, { policy: `path "${path}" { capabilities = ["update"] }` })
    const { auth } = await api('POST', `${ns}auth/token/create`, { policies: ['one-right'] })
    const page = await enter(auth.client_token, ns ? `/?namespace=${ns.slice(0, -1)}` : '/')
    const [mount, name] = [path.split('/')[0], path.split('/').at(-1)]
    await page.getByRole('group', { name: `${mount}/` }).getByRole('link', { name }).click()
    await use(page)
    await assertNoComplaint(page)
    if (i === 0 || i === 2) {
      await both(page, `pki-one-right-${mount}`)
      await checkSurroundings(page, ns, mount, name)
    }
    await page.close()
  }
  await api('DELETE', `${ns}sys/mounts/few-transit`)
  await api('DELETE', `${ns}sys/policies/acl/one-right`)
}, ns)

export const inRoot = () => tryRights('', Infinity)

export const inNamespace = () => withNamespace('pki-team', (ns) => tryRights(ns, 3))

/** Operators rename, sign, rotate and enable ACME with the rights that policies for Vault usually grant. */
export const operators = () => withCa('ops', async (root) => {
  await api('POST', 'ops/issuer/root', { issuer_name: 'root', leaf_not_after_behavior: 'permit', ocsp_servers: ['http://ocsp.example'] })
  const before = await read('ops/issuer/root')
  const token = await tokenWith({ 'ops/issuer/+': ['read', 'update'], 'ops/root/sign-intermediate': ['update'], 'ops/crl/rotate': ['read'], 'ops/config/acme': ['read', 'update'] }, 'pki-operator')
  const page = await enter(token, '/secrets/ops%2F/show/issuers/root')
  await press(page, 'Rename…')
  await field(page, 'Issuer name').fill('renamed')
  await submit(field(page, 'Issuer name'))
  await page.getByText('Issuer renamed.').waitFor()
  equal(await read(`ops/issuer/${root.issuer_id}`), { ...before, issuer_name: 'renamed' }, 'an issuer that was renamed without "patch"')
  await openTab(page, 'Sign an intermediate')
  await field(page, 'CSR').fill(newCsr('Branch'))
  await press(page, 'Sign intermediate')
  await confirm(page, 'Sign')
  openssl('verify -CAfile root.pem branch.pem', { 'root.pem': root.certificate, 'branch.pem': await block(page, 'Certificate') })
  await assertNoComplaint(page)

  await page.getByRole('link', { name: 'ops/' }).click()
  await openTab(page, 'CRL')
  const number = Number(await fact(page, 'CRL number'))
  await press(page, 'Rotate…')
  await confirm(page, 'Rotate')
  await page.getByText('CRLs rotated.').waitFor()
  await until('the CRL has a higher number', async () => Number(await fact(page, 'CRL number')) > number)
  await assertNoComplaint(page)
  await eventually(() => page.getByRole('tab').allInnerTexts(), ['Overview', 'Certificates', 'CRL', 'ACME'], 'the tabs')

  await openTab(page, 'ACME')
  await press(page, 'Enable ACME…')
  await confirm(page, 'Enable')
  await page.getByText('ACME setup is incomplete').waitFor()
  const commands = await block(page, 'An administrator must also run this once')
  check(commands.includes(`config/cluster path=${nodes[0]}/v1/ops\n`) && commands.includes('=Replay-Nonce'), `the commands: ${commands}`)
  await api('DELETE', 'sys/policies/acl/pki-operator')
})

/** The form of a new key sends only the options of its type, and making a key exportable asks first. */
export async function transitSettings() {
  await api('POST', 'sys/mounts/settings-transit', { type: 'transit' })
  const page = await enter(keys.root, '/secrets/settings-transit%2F/list/')
  await press(page, 'Create key')
  await field(page, 'Name').fill('k')
  await page.getByText('more settings').click()
  await page.getByRole('checkbox', { name: /^Derived/ }).check()
  await field(page, 'Rotate every').fill('30d')
  await both(page, 'pki-transit-create')
  await page.getByRole('combobox', { name: 'Type' }).selectOption('ecdsa-p256')
  await press(page, 'Create')
  await page.getByRole('link', { name: 'k', exact: true }).click()
  const before = await read('settings-transit/keys/k')
  equal([before.type, before.derived, before.auto_rotate_period], ['ecdsa-p256', false, 30 * 86400], 'the key')
  await openTab(page, 'Configuration')
  await page.getByText('more settings').click()
  await page.getByRole('checkbox', { name: /^Exportable/ }).check()
  await both(page, 'pki-transit-config')
  await press(page, 'Save')
  await page.getByRole('alertdialog').getByText('This cannot be undone').waitFor()
  equal(await read('settings-transit/keys/k'), before, 'the key before the confirmation')
  await confirm(page, 'Save')
  await page.getByText('Saved.', { exact: true }).waitFor()
  equal(await read('settings-transit/keys/k'), { ...before, exportable: true }, 'the key')
  await api('DELETE', 'sys/mounts/settings-transit')
}
