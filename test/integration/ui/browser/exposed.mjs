// A colleague gets in through Traefik. The administrator uses a node's own address, as with a port-forward.
import { execFile } from 'node:child_process'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { code } from './authenticator.mjs'
import { giveAccess } from './grant.mjs'
import { absent, api, both, button, check, elsewhere, enter, equal, expect, keys, setting, shots } from './lib.mjs'
import { setUpWithEngine } from './setup.mjs'
import { runSteps } from './steps.mjs'

const { address, laptop } = setting
const signedIn = (page) => page.getByRole('navigation', { name: 'Main' }).waitFor()

async function addPerson(name, { needsFactor }) {
  const admin = await enter(keys.root)
  await admin.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'People' }).click()
  await button(admin, 'Add a person').click()
  await admin.getByRole('dialog').getByLabel('Name', { exact: true }).fill(name)
  if (!needsFactor) await admin.getByText('Require a second factor').click()
  await button(admin, 'Add').click()

  const dialog = admin.getByRole('dialog', { name: `${name} was added` })
  const password = await dialog.getByLabel('Password', { exact: true }).inputValue()
  const message = await dialog.getByRole('group', { name: 'Message to send' }).innerText()
  check(!message.includes(password), 'the message contains the password')
  await both(admin, 'invitation')
  if (shots) {
    await admin.setViewportSize({ width: 390, height: 820 })
    await both(admin, 'invitation-phone')
  }

  await button(dialog, 'Copy').click()
  await button(dialog, 'Done').click()
  await admin.getByRole('heading', { name, level: 1 }).waitFor()
  return { password, link: message.match(/^https:\S+$/m)[0], commands: message.slice(message.indexOf('vault context add')) }
}

async function enterPassword(page, name, password) {
  await page.getByLabel('Username', { exact: true }).fill(name)
  await page.getByLabel('Password', { exact: true }).fill(password)
  await button(page, 'Sign in').click()
}

/** Pastes commands into a terminal on the laptop, and types each answer at its prompt. VAULT_ADDR names another server. */
async function paste(commands, answers) {
  const env = {
    PATH: `${dirname(process.env.VAULT_BIN)}:${process.env.PATH}`,
    HOME: laptop.home,
    HTTPS_PROXY: laptop.proxy,
    SSL_CERT_FILE: laptop.ca,
    VAULT_ADDR: 'http://127.0.0.1:0',
  }
  const running = promisify(execFile)('script', ['--quiet', '--return', '--command', commands, '/dev/null'], { env, timeout: 30_000 })
  running.child.stdout.on('data', (text) => {
    if (answers.length > 0 && answers[0].prompt.test(text)) running.child.stdin.write(`${answers.shift().text}\n`)
  })
  return (await running).stdout
}

async function firstDay() {
  await api('POST', 'secret/data/billing/db', { data: { password: 'for-billing' } })
  await api('POST', 'secret/data/payroll/bank', { data: { account: 'private' } })
  await api('POST', 'sys/auth/userpass', { type: 'userpass' }) // the sign-in page does not list it
  const { password, link, commands } = await addPerson('mira', { needsFactor: true })
  check(link.startsWith(`${address}/ui/`), `the link is ${link}`)

  const admin = await enter(keys.root, '/secrets/secret%2F/list/billing/')
  await giveAccess(admin, 'mira', 'Viewer')

  let authenticator
  await elsewhere(laptop, link, async (page) => {
    const [enrolment] = await Promise.all([page.waitForResponse(/totp\/self-enroll$/), enterPassword(page, 'mira', password)])
    authenticator = (await enrolment.json()).data.url
    await page.getByRole('textbox', { name: 'Code' }).fill(code(authenticator))
    await button(page, 'Sign in').click()

    await page.getByRole('navigation', { name: 'Main' }).getByRole('link', { name: 'Secrets' }).click()
    await page.locator('main').getByRole('link', { name: /^secret\// }).click()
    await page.locator('main').getByRole('link', { name: /^billing\// }).waitFor()
    await absent(page.getByText('payroll'), 'the other folder')
    for (const name of [/^billing\//, /^db/]) await page.locator('main').getByRole('link', { name }).click()

    await page.reload() // the address has an encoded slash
    await button(page, 'Show password').click()
    await page.getByText('for-billing').waitFor()
  })

  const nextCode = code(authenticator, Date.now() + 30_000) // a code works once
  const output = await paste(`${commands} && unset VAULT_ADDR && vault kv get -field=password secret/billing/db`, [
    { prompt: /Password/, text: password },
    { prompt: /totp/i, text: nextCode },
  ])
  check(output.includes('for-billing'), `the terminal shows ${output}`)
}

async function passkey() {
  const { password, link } = await addPerson('joan', { needsFactor: false })

  const admin = await enter(keys.root, '/factors')
  await button(admin, 'Add a method').click()
  const [created] = await Promise.all([admin.waitForResponse(/method\/webauthn$/), button(admin.getByRole('dialog'), 'Save').click()])
  const entity = (await api('GET', 'identity/entity/name/joan')).data.id
  await api('POST', 'identity/mfa/login-enforcement/joan', { mfa_method_ids: [(await created.json()).data.method_id], identity_entity_ids: [entity] })

  await elsewhere(laptop, link, async (page) => {
    const device = await page.context().newCDPSession(page)
    await device.send('WebAuthn.enable')
    const options = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true }
    const { authenticatorId } = await device.send('WebAuthn.addVirtualAuthenticator', { options })

    for (const action of ['Create my passkey', 'Use my passkey']) {
      await enterPassword(page, 'joan', password)
      await button(page, action).click()
      await signedIn(page)
      await page.evaluate(() => sessionStorage.clear())
      await page.goto(link)
    }

    const { credentials } = await device.send('WebAuthn.getCredentials', { authenticatorId })
    equal(credentials.map((c) => c.rpId), [new URL(address).hostname], 'the passkeys of the device')
  })
}

async function linksAndCommands() {
  await api('POST', 'secret/data/wifi', { data: { password: 'for-guests' } })
  const admin = await enter(keys.root, '/secrets/secret%2F/show/wifi')
  await admin.getByRole('tab', { name: 'Use it' }).click()
  await expect(admin.getByRole('group', { name: 'HTTP API' })).toContainText(`${address}/v1/secret/data/wifi`)

  await button(admin, 'More about this secret').click()
  await admin.getByRole('menuitem', { name: 'Share once' }).click()
  await button(admin, 'Create link').click()
  const link = await admin.getByLabel('Link', { exact: true }).innerText()
  check(link.startsWith(`${address}/ui/unwrap#`), 'the share link has another address')

  await elsewhere(laptop, link, async (page) => {
    await button(page, 'Open secret').click()
    await button(page, 'Show password').click()
    await page.getByText('for-guests').waitFor()
  })
}

await runSteps([['set up', setUpWithEngine]], [
  ['exposed: from "Add a person" to her folder', firstDay],
  ['exposed: a passkey', passkey],
  ['exposed: links and commands', linksAndCommands],
])
