// People who sign in with a second factor, and to other applications.
import { createServer } from 'node:http'
import { code } from './authenticator.mjs'
import { absent, api, both, check, enter, equal, keys, nodes, open, takeComplaints } from './lib.mjs'

const signedIn = (page) => page.locator('nav[aria-label="Main"]').waitFor({ state: 'attached' })

/** A person of their own, so that no other step meets what holds for them. Returns their entity. */
async function person(name) {
  if (!(await api('GET', 'sys/auth')).data['people/']) await api('POST', 'sys/auth/people', { type: 'userpass', description: 'People', config: { listing_visibility: 'unauth' } })
  await api('POST', `auth/people/users/${name}`, { password: 'correct horse' })
  return (await api('POST', `auth/people/login/${name}`, { password: 'correct horse' }, '')).auth.entity_id
}

async function password(page, name) {
  await page.getByLabel('Method').selectOption('People (people)')
  await page.getByLabel('Username').fill(name)
  await page.getByLabel('Password', { exact: true }).fill('correct horse')
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
}

/** The sign-in page asks for the code; a wrong one can be mended. */
export async function secondFactor() {
  const entity = await person('grace')
  const { method_id } = (await api('POST', 'identity/mfa/method/totp', { issuer: 'Strongroom' })).data
  const { url } = (await api('POST', 'identity/mfa/method/totp/admin-generate', { method_id, entity_id: entity })).data
  await api('POST', 'identity/mfa/login-enforcement/grace', { mfa_method_ids: [method_id], identity_entity_ids: [entity] })
  const page = await open(nodes[1] + '/ui/secrets')
  await password(page, 'grace')
  await page.getByLabel('Code').fill('000000')
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
  await page.getByRole('alert').filter({ hasText: 'invalid or has expired' }).waitFor()
  await both(page, 'second-factor')
  await page.getByLabel('Code').fill(code(url))
  await page.getByRole('button', { name: 'Sign in', exact: true }).click()
  await signedIn(page)

  // Whoever has no secret gets one, where the method allows it.
  await api('POST', `identity/mfa/method/totp/${method_id}`, { enable_self_enrollment: true })
  await api('POST', 'identity/mfa/method/totp/admin-destroy', { method_id, entity_id: entity })
  const anew = await open(nodes[1] + '/ui/secrets')
  await password(anew, 'grace')
  await anew.getByRole('img', { name: 'QR code for your authenticator app' }).waitFor()
  await both(anew, 'self-enrolment')
  await anew.getByRole('button', { name: 'Copy the secret instead' }).click()
  const secret = await anew.evaluate(() => navigator.clipboard.readText())
  await anew.getByLabel('Code').fill(code(`otpauth://totp/a?secret=${secret}`))
  await anew.getByRole('button', { name: 'Sign in', exact: true }).click()
  await signedIn(anew)
}

/** Whoever has no passkey creates one while they sign in, and uses it from then on. */
export async function passkeys() {
  const entity = await person('joan')
  const origin = nodes[1].replace('127.0.0.1', 'localhost') // browsers have no passkeys for an address
  const { method_id } = (await api('POST', 'identity/mfa/method/webauthn', { origins: [origin] })).data
  await api('POST', 'identity/mfa/login-enforcement/joan', { mfa_method_ids: [method_id], identity_entity_ids: [entity] })
  const page = await open(origin + '/ui/secrets')
  const device = await page.context().newCDPSession(page)
  await device.send('WebAuthn.enable')
  const options = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true, automaticPresenceSimulation: true }
  const { authenticatorId } = await device.send('WebAuthn.addVirtualAuthenticator', { options })
  await password(page, 'joan')
  await page.getByRole('button', { name: 'Create my passkey' }).waitFor()
  await both(page, 'new-passkey')
  await page.getByRole('button', { name: 'Create my passkey' }).click()
  await signedIn(page)
  const { credentials } = await device.send('WebAuthn.getCredentials', { authenticatorId })
  equal(credentials.map((c) => c.rpId).join(), 'localhost', 'the passkeys of the device')

  await page.evaluate(() => sessionStorage.clear())
  await page.reload()
  await password(page, 'joan')
  await both(page, 'passkey')
  await page.getByRole('button', { name: 'Use my passkey' }).click()
  await signedIn(page)

  await another(page, device, authenticatorId, options)

  // The command line has the browser answer, and waits on this machine.
  const { auth } = await api('POST', 'auth/people/login/joan', { password: 'correct horse' }, '')
  const { mfa_request_id } = auth.mfa_requirement
  const { publicKey } = (await api('POST', 'identity/mfa/method/webauthn/challenge', { mfa_request_id, mfa_method_id: method_id }, '')).data
  const terminal = createServer((_, answer) => answer.end('Go back to the terminal.'))
  await new Promise((done) => terminal.listen(0, '127.0.0.1', done))
  terminal.unref() // a step that fails does not close it, and the program ends all the same
  const brought = new Promise((done) => terminal.once('request', (r) => done(new URL(r.url, 'http://127.0.0.1').searchParams)))
  await page.goto('about:blank')
  await page.goto(`${origin}/ui/passkey#${new URLSearchParams({ port: terminal.address().port, state: 's', do: 'challenge', options: JSON.stringify(publicKey) })}`)
  await both(page, 'passkey-for-the-terminal')
  await page.getByRole('button', { name: 'Use my passkey' }).click()
  const got = await brought
  const away = takeComplaints().filter((c) => !c.startsWith(`asked another origin: http://127.0.0.1:${terminal.address().port}/`))
  equal(away, [], 'what the page asked but the terminal')
  terminal.close()
  equal(got.get('state'), 's', 'the state')
  const login = await api('POST', 'sys/mfa/validate', { mfa_request_id, mfa_payload: { [method_id]: [got.get('answer')] } }, '')
  check(login.auth.client_token, 'the login in the terminal has no token')
}

/** Whoever is signed in adds a passkey of another device, and deletes it; the last one stays. */
async function another(page, device, first, options) {
  await page.locator('.account-name').last().click()
  await page.getByRole('menuitem', { name: 'Password and second factors' }).click()
  await page.getByRole('button', { name: 'Add a passkey' }).click()
  await both(page, 'add-a-passkey')
  await page.getByRole('button', { name: 'Use my passkey' }).click()
  await page.getByLabel('Name').fill('<b>key</b>')
  const { authenticatorId } = await device.send('WebAuthn.addVirtualAuthenticator', { options: { ...options, transport: 'usb' } })
  await device.send('WebAuthn.setAutomaticPresenceSimulation', { authenticatorId: first, enabled: false })
  await page.getByRole('button', { name: 'Create the new passkey' }).click()
  await page.getByText('Passkey added.').waitFor()
  await both(page, 'own-passkeys')
  const { credentials } = await device.send('WebAuthn.getCredentials', { authenticatorId })
  equal(credentials.length, 1, 'passkeys of the other device')
  await page.getByRole('button', { name: 'Delete <b>key</b>' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByRole('button', { name: 'Delete <b>key</b>' }).waitFor({ state: 'detached' })
  await absent(page.getByRole('button', { name: /^Delete / }), 'buttons that delete the last passkey')
  await device.send('WebAuthn.removeVirtualAuthenticator', { authenticatorId })
  await device.send('WebAuthn.setAutomaticPresenceSimulation', { authenticatorId: first, enabled: true })
}

/** An administrator makes a method and says whose logins need it. */
export async function administration() {
  const entity = await person('barbara')
  const page = await enter(keys.root, '/factors')
  await page.getByRole('button', { name: 'Add a method' }).click()
  await page.getByRole('combobox', { name: 'Kind' }).selectOption('Codes')
  await page.getByLabel('Issuer').fill('<i>Acme</i>')
  await both(page, 'second-factor-method')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('button', { name: '<i>Acme</i>', exact: true }).waitFor()
  await both(page, 'second-factor-methods')
  await page.getByRole('tab', { name: 'Who needs one' }).click()
  await page.getByRole('button', { name: 'Add a rule' }).click()
  const name = page.getByRole('dialog').getByLabel('Name')
  await name.fill('barbara')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('alert').filter({ hasText: 'Choose at least one method.' }).waitFor()
  await page.getByLabel('Codes: <i>Acme</i>').check()
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('alert').filter({ hasText: 'Choose who the rule applies to' }).waitFor()
  const called = 'barbara (people)'
  await page.getByLabel('Add to entities').selectOption(called)
  await both(page, 'second-factor-rule')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('button', { name: 'barbara', exact: true }).waitFor()
  const made = (await api('GET', 'identity/mfa/login-enforcement/barbara')).data
  equal(made.identity_entity_ids, [entity], 'who needs a second factor')
  await page.getByRole('button', { name: 'barbara', exact: true }).click()
  await page.getByRole('button', { name: `Remove ${called}` }).click()
  await page.getByLabel('people/').check()
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  equal((await api('GET', 'identity/mfa/login-enforcement/barbara')).data.auth_method_accessors.length, 1, 'auth methods that need one')
  await page.getByRole('button', { name: 'Delete barbara' }).click()
  await page.getByRole('alertdialog').getByRole('button', { name: 'Delete' }).click()
  await page.getByText('No rule yet').waitFor()
}

/** An application sends people here, and gets them back: after they have signed in, at once when they have, and again when it asks for that. */
export async function application() {
  await person('edsger')
  const callback = nodes[0] + '/ui/unwrap' // of the same origin: pages may ask no other
  await api('POST', 'identity/oidc/client/wiki', { redirect_uris: [callback], assignments: ['allow_all'] })
  const { client_id } = (await api('GET', 'identity/oidc/client/wiki')).data
  const request = (more) => `${nodes[0]}/ui/vault/identity/oidc/provider/default/authorize?${new URLSearchParams({ client_id, redirect_uri: callback, response_type: 'code', scope: 'openid', state: 's', ...more })}`
  const back = async (page) => {
    await page.waitForURL((url) => url.pathname === '/ui/unwrap')
    const got = new URL(page.url()).searchParams
    equal(got.get('state'), 's', 'the state')
    return got
  }
  const page = await open(request({ prompt: 'none' }))
  equal((await back(page)).get('error'), 'login_required', 'prompt=none without a session')
  await page.goto(request({}))
  await password(page, 'edsger')
  check((await back(page)).get('code'), 'there is no code after the sign-in')
  await page.goto(request({}))
  check((await back(page)).get('code'), 'there is no code for who is signed in')
  await page.goto(request({ prompt: 'login' }))
  await page.getByText('asks you to sign in again').waitFor()
  await password(page, 'edsger')
  check((await back(page)).get('code'), 'there is no code after the second sign-in')
  await page.goto(request({ prompt: 'consent' }))
  await page.getByRole('heading', { name: 'Continue to the application?' }).waitFor()
  await both(page, 'consent')
  await page.getByRole('button', { name: 'Continue' }).click()
  check((await back(page)).get('code'), 'there is no code after consent')
  await page.goto(request({ redirect_uri: 'https://evil.example.com/' }))
  await page.getByText('redirect_uri is not registered for this client').waitFor()
  await both(page, 'refused-application')
}
