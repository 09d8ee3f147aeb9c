// A certificate authority on its pages: a root, a role, a certificate made and revoked.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { absent, api, both, check, concealed, enter, equal, eventually, expect, keys, narrowWindow, settled } from './lib.mjs'
import { fact, factIs, timeOf } from './pki-lib.mjs'

const at = '/secrets/pki%2F/'

/** A root and a role are made, a certificate is issued, its key revealed, and it is revoked. */
export async function day() {
  await api('POST', 'sys/mounts/pki', { type: 'pki' })
  const page = await enter(keys.root, at + 'list/')
  await page.getByText('No issuers yet').waitFor()
  await page.getByRole('link', { name: 'Create root' }).click()
  await page.getByLabel('Common name', { exact: true }).fill('Example Root')
  await page.getByLabel('Issuer name', { exact: true }).fill('main')
  await both(page, 'pki-root')
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('heading', { name: 'main', level: 1 }).waitFor()
  const { data: root } = await api('GET', 'pki/issuer/main')
  await eventually(async () => (await page.getByLabel('Certificate', { exact: true }).innerText()).trim(), root.certificate.trim(), 'the root')
  await eventually(() => fact(page, 'Subject'), 'CN=Example Root', 'the subject')
  await eventually(() => fact(page, 'Serial number'), root.serial_number, 'the serial number')
  await expect.poll(() => fact(page, 'Valid until'), 'the validity').toMatch(/expires in 3,649 days$/)
  await both(page, 'pki-issuer')

  await page.getByRole('link', { name: 'pki/' }).click()
  await page.getByRole('link', { name: 'Create role' }).click()
  await page.getByLabel('Allowed domains', { exact: true }).waitFor()
  await both(page, 'pki-new-role')
  await page.getByLabel('Name', { exact: true }).fill('web')
  await page.getByLabel('Allowed domains', { exact: true }).fill('example.com')
  await page.getByLabel('Key type', { exact: true }).selectOption('ec')
  await page.getByLabel('Key bits', { exact: true }).fill('256')
  await page.getByLabel('Max TTL', { exact: true }).fill('72h')
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('heading', { name: 'web', level: 1 }).waitFor()
  equal((await api('GET', 'pki/roles/web')).data.allowed_domains, ['example.com'], 'the role')

  await page.getByLabel('Common name', { exact: true }).fill('evil.test')
  await page.getByRole('button', { name: 'Issue', exact: true }).click()
  await page.getByText('common name evil.test is outside the limits of the role').waitFor()
  await page.getByLabel('Common name', { exact: true }).fill('app.example.com')
  await page.getByRole('button', { name: 'Issue', exact: true }).click()
  await page.getByText('is not stored and not shown again').waitFor()
  await concealed(page.getByText(/-----BEGIN .*PRIVATE KEY/), 'the key before it is asked for')
  await page.getByRole('button', { name: 'Show the private key' }).click()
  createPrivateKey(await page.getByLabel('Private key', { exact: true }).innerText()) // with its lines as they were
  await both(page, 'pki-key')
  const made = new X509Certificate(await page.getByLabel('Certificate', { exact: true }).innerText())
  check(made.verify(new X509Certificate(root.certificate).publicKey) && made.checkHost('app.example.com'), 'a certificate of the root')
  await page.getByRole('button', { name: 'Hide the private key' }).click()
  await both(page, 'pki-issued')

  const serial = made.serialNumber.toLowerCase().match(/../g).join(':')
  await page.getByRole('status').getByRole('link', { name: serial }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Leave' }).click()
  await page.getByRole('heading', { name: 'app.example.com', level: 1 }).waitFor()
  await factIs(page, 'Subject', 'CN=app.example.com')
  await factIs(page, 'Serial number', serial)
  await eventually(() => timeOf(page, 'Valid from'), Date.parse(made.validFrom), 'its beginning')
  await expect.poll(() => fact(page, 'Valid until'), 'its end').toMatch(/expires (in 2 days|tomorrow)$/)
  await page.getByRole('button', { name: 'Revoke…' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Revoke' }).click()
  await page.getByText('revoked', { exact: true }).waitFor()
  await absent(page.getByRole('button', { name: 'Revoke…' }), 'offers to revoke again')
  check((await api('GET', 'pki/cert/' + serial)).data.revocation_time > 0, 'it is revoked')
  await both(page, 'pki-revoked')
  await page.getByRole('link', { name: 'pki/' }).click()
  await page.getByRole('tab', { name: 'Certificates' }).click()
  const listed = page.getByRole('row').filter({ hasText: serial })
  await expect(listed, 'the certificate in the list').toHaveText(/^app\.example\.com\s*revoked\s*expires (in 2 days|tomorrow)\s/, { useInnerText: true })
  await both(page, 'pki')
}

/** An intermediate is made in another engine and signed by the root; a second one is signed elsewhere and pasted. */
export async function intermediate() {
  await api('POST', 'sys/mounts/pki_int', { type: 'pki', config: { max_lease_ttl: '87600h' } })
  const page = await enter(keys.root, '/secrets/pki_int%2F/list/')
  const { data: { certificate: root } } = await api('GET', 'pki/issuer/main')
  const ask = async (name) => {
    await page.getByRole('link', { name: 'Create intermediate' }).click()
    await page.getByLabel('Common name', { exact: true }).fill(name)
    await page.getByLabel('Key type', { exact: true }).selectOption('ec')
    await page.getByRole('button', { name: 'Generate CSR' }).click()
    await page.getByText('BEGIN CERTIFICATE REQUEST').waitFor()
  }
  const arrived = async (name) => {
    await page.getByText('About this issuer').waitFor()
    await eventually(() => fact(page, 'Subject'), 'CN=' + name, 'the intermediate')
    equal((await api('GET', 'pki_int/issuer/' + name.toLowerCase().replace(' ', '-'))).data.subject, 'CN=' + name, 'the issuer with the proposed name')
    await settled(page)
    await expect.poll(() => fact(page, 'Key'), 'its key').not.toMatch(/^not on/)
    const shown = page.getByLabel('Certificate', { exact: true })
    await expect(shown).toContainText('END CERTIFICATE')
    const certificate = new X509Certificate(await shown.innerText())
    check(certificate.verify(new X509Certificate(root).publicKey), 'who signed it')
    await eventually(async () => (await page.getByLabel('Chain', { exact: true }).innerText()).match(/BEGIN CERTIFICATE/g).length, 2, 'the chain')
  }
  await ask('Between One')
  await page.getByLabel('Sign with').getByRole('option', { name: 'main in pki/' }).waitFor({ state: 'attached' })
  await both(page, 'pki-intermediate')
  await page.getByRole('button', { name: 'Sign and import' }).click()
  await arrived('Between One')
  await both(page, 'pki-intermediate-made')

  await page.getByRole('link', { name: 'pki_int/' }).click()
  await ask('Between Two')
  const { data } = await api('POST', 'pki/root/sign-intermediate', { csr: await page.getByLabel('CSR', { exact: true }).innerText(), use_csr_values: true, ttl: '1h' })
  await page.getByRole('link', { name: 'pki_int/' }).click()
  await page.getByText('You have not saved the CSR').waitFor()
  await page.getByRole('button', { name: 'Cancel' }).click()
  await page.getByLabel('Signed certificate').fill(root)
  await page.getByRole('button', { name: 'Import certificate' }).click()
  await page.getByText('The input contains no new certificate').waitFor()
  await page.getByLabel('Signed certificate').fill(data.certificate)
  await page.getByRole('button', { name: 'Import certificate' }).click()
  await arrived('Between Two')

  // The root came with the chain: it has no key here, and could sign nothing.
  const { data: issuers } = await api('GET', 'pki_int/issuers?list=true')
  for (const [id, { subject, key_id, is_default }] of Object.entries(issuers.key_info)) {
    const there = await enter(keys.root, `/secrets/pki_int%2F/show/issuers/${id}`)
    await there.getByText('About this issuer').waitFor()
    const offered = there.getByRole('button', { name: 'Make default' })
    if (key_id && !is_default) await offered.waitFor()
    else await absent(offered, `offers to make ${subject} the default`)
    await there.close()
  }
}

/** Every page in a small window. */
export async function small() {
  const { data: { keys: [issuer] } } = await api('GET', 'pki_int/issuers?list=true')
  const { data: { keys: [serial] } } = await api('GET', 'pki/certs?list=true')
  for (const [name, path] of [['pki', 'pki%2F/list/'], ['pki-root', 'pki%2F/show/root'], ['pki-intermediate', 'pki_int%2F/show/intermediate'], ['pki-new-role', 'pki%2F/show/roles'], ['pki-role', 'pki%2F/show/roles/web'],
    ['pki-issuer', `pki_int%2F/show/issuers/${issuer}`], ['pki-certificate', `pki%2F/show/certs/${serial}`]]) await narrowWindow(name, '/secrets/' + path)
}

/** Who may only issue by one role is offered that, and nothing else. */
export async function narrow() {
  await api('POST', 'sys/policies/acl/issuing', { policy: 'path "pki/roles/web" { capabilities = ["read"] }\npath "pki/issue/web" { capabilities = ["update"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['issuing'], ttl: '1h' })
  const page = await enter(auth.client_token, at + 'show/roles/web')
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByText('may read this role but not change it').waitFor()
  await page.getByRole('tab', { name: 'Issue a certificate' }).click()
  await page.getByLabel('Common name', { exact: true }).fill('narrow.example.com')
  await page.getByRole('button', { name: 'Issue', exact: true }).click()
  await page.getByText('is not stored and not shown again').waitFor()
  await absent(page.getByRole('button', { name: /^(Delete|Save|Revoke…)$/ }), 'offers what would be refused')
  await both(page, 'pki-narrow')
  await page.getByRole('status').getByRole('link').click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Leave' }).click()
  await page.getByText('About this certificate').waitFor()
  await absent(page.getByRole('button', { name: 'Revoke…' }), 'offers to revoke')
  await page.getByRole('link', { name: 'pki/' }).click()
  await page.getByLabel('Role name').waitFor()
  await absent(page.getByRole('link', { name: /^Create/ }), 'offers to create')
  // Forms that are opened by their address say what lacks; so does one without a description to make it of.
  for (const [form, lacks] of [['root', 'pki/root/generate/internal'], ['intermediate', 'pki/intermediate/generate/internal']]) {
    const there = await enter(auth.client_token, at + 'show/' + form)
    await there.getByText(`This requires “update” at ${lacks}`).waitFor()
    await absent(there.getByRole('button', { name: /^(Create|Generate CSR)$/ }), `offers ${form}`)
    await both(there, `pki-lacks-${form}`)
  }
}

/** Who may not read the server's description of its API gets a shorter form where nothing is lost by it, and is told what to do elsewhere. */
export async function undescribed() {
  await api('POST', 'sys/policies/acl/undescribed', { policy: 'path "pki/*" { capabilities = ["create", "read", "update", "list"] }\npath "sys/internal/specs/openapi" { capabilities = ["deny"] }' })
  const { auth } = await api('POST', 'auth/token/create', { policies: ['undescribed'], ttl: '1h' })
  const page = await enter(auth.client_token, at + 'list/')
  await page.getByRole('link', { name: 'Create root' }).click()
  await page.getByLabel('Common name', { exact: true }).fill('Another Root')
  await page.getByLabel('Issuer name', { exact: true }).fill('another')
  await absent(page.getByText('more settings'), 'more of a form than is known')
  await page.getByRole('button', { name: 'Create' }).click()
  await page.getByRole('heading', { name: 'another', level: 1 }).waitFor()
  await page.getByRole('link', { name: 'pki/' }).click()
  await page.getByRole('link', { name: 'web', exact: true }).click()
  await page.getByRole('tab', { name: 'Settings' }).click()
  await page.getByText('vault write pki/roles/web …').waitFor()
  await eventually(() => fact(page, 'Allowed domains'), 'example.com', 'the role, all the same')
  await both(page, 'pki-undescribed')
}
