// From a freshly initialized cluster to an application that reads a secret, with a real Kubernetes and the real operator.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { click, fill, look, snippet } from './form-lib.mjs'
import { absent, api, check, enter, equal, eventually, expect, keys, open, setting, settled, signIn, tokenWith, until } from './lib.mjs'
import { password, withSampleData } from './sample-data.mjs'

const node = process.env.NEW_NODE
const succeeds = (request) => request.then(() => true, (e) => /: 40[34] /.test(e.message) ? false : Promise.reject(e))
const alert = (page, hasText) => page.getByRole('alert').filter({ hasText }).waitFor()

async function startKubernetes() {
  const [response] = await once(get(`${setting.operator}?address=${new URL(node).host}`, { agent: false }), 'response')
  const [line] = await once(createInterface(response).on('error', () => {}), 'line')
  check(response.statusCode === 200, line)
  const { host, ca, kubectl, kubeconfig } = JSON.parse(line)
  const run = async (args, input = '') => {
    const result = promisify(execFile)(kubectl, ['--kubeconfig', kubeconfig, ...args.split(' ')])
    result.child.stdin.end(input)
    return (await result).stdout.trim()
  }
  return { host, ca, run, stop: () => response.destroy() }
}

/** Downloads manifests with `button`, applies them, and returns the data of the Secret. */
async function sync(page, button, kube, namespace, name) {
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'button', button)])
  await kube.run(`apply -f ${await download.path()}`)
  await kube.run(`wait vaultsecret/${name} -n ${namespace} --for=condition=Ready --timeout=90s`).catch(async () => check(false, await kube.run('get vault -A -o yaml')))
  const { data } = JSON.parse(await kube.run(`get secret ${name} -n ${namespace} -o json`))
  return Object.fromEntries(Object.entries(data).map(([key, value]) => [key, atob(value)]))
}

async function submitAdmin(page, Username, secret, repeated = secret) {
  await fill(page, { Username, Password: secret, 'Repeat the password': repeated })
  await click(page, 'button', 'Create and test the login')
}

async function replaceRoot(page, root) {
  const child = (await api('POST', 'auth/token/create', { policies: ['default'] }, root, node)).auth.client_token
  await signIn(page, root)
  await page.getByRole('link', { name: /^Access review/ }).waitFor()
  await look(page, 'newcomer-start')
  await settled(page)
  await eventually(() => page.evaluate(() => document.documentElement.scrollHeight - innerHeight), 0, 'pixels of the start page below the screen')
  await page.getByRole('link', { name: /^Create an administrator/ }).click()
  await submitAdmin(page, 'mira', password, 'a typo')
  await alert(page, 'differ')
  await look(page, 'newcomer-admin')
  await submitAdmin(page, 'mira', password)
  await page.getByText('The login works').waitFor()
  await look(page, 'newcomer-tested')
  await click(page, 'button', 'Revoke the root token…')
  await click(page, 'button', 'Revoke')
  await page.getByText('The root token is revoked.').waitFor()
  await page.getByRole('button', { name: 'Enable KV at secret/' }).waitFor()
  await absent(page.getByRole('link', { name: /administrator/ }), 'finished steps')
  equal(await Promise.all([root, child].map((token) => succeeds(api('GET', 'auth/token/lookup-self', undefined, token, node)))), [false, true], 'the root token and its child')
}

async function storeSecret(page) {
  await click(page, 'button', 'Enable KV at secret/')
  await click(page, 'link', 'Create secret')
  await fill(page, { Path: 'shop/database', 'Key 1': 'password', 'Value 1': 'first-secret' })
  await click(page, 'button', 'Review and save')
  await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
}

async function connect(page, kube) {
  await click(page, 'tab', 'Use it')
  await page.getByText('Pods cannot log in yet').waitFor()
  await look(page, 'newcomer-connect-empty')
  await click(page, 'button', 'Set up Kubernetes logins')
  // A server in a pod needs none of these.
  const config = { kubernetes_host: kube.host, kubernetes_ca_cert: kube.ca, token_reviewer_jwt: await kube.run('create token reviewer -n strongroom-operator') }
  for (const [name, value] of Object.entries(config)) await page.locator(`[data-field="${name}"] .input`).fill(value)
  await look(page, 'newcomer-kubernetes')
  await click(page, 'button', 'Save configuration')
  await click(page, 'button', 'Continue')
  await fill(page, { 'Kubernetes namespace': 'shop', 'Service account': 'web', 'Server address': 'http://vault.vault:8200' })
  await look(page, 'newcomer-connect')
  await click(page, 'button', 'Create policy and role')
  await page.getByText('The policy and the role are created').waitFor()
  equal(await sync(page, 'Download the manifest', kube, 'shop', 'shop-database'), { password: 'first-secret' }, 'the Secret')

  const manifest = await snippet(page, 'VaultSecret manifest')
  await page.reload()
  await eventually(() => snippet(page, 'VaultSecret manifest'), manifest, 'the manifest for the existing role')
  await look(page, 'newcomer-connected')
  const login = async (account) => api('POST', 'auth/kubernetes/login', { role: 'shop-shop-database', jwt: await kube.run(`create token ${account} -n shop --audience strongroom`) }, '', node)
  equal(await succeeds(login('default')), false, 'the login of another service account')
  const granted = await api('POST', 'sys/capabilities-self', { paths: ['secret/data/shop/database', 'secret/data/shop/database2'] }, (await login('web')).auth.client_token, node)
  equal(Object.values(granted.data), [['read'], ['deny']], 'the rights of the application')
}

/** The names are ones that YAML, HCL, a template or a Secret would misread. */
async function connectFromGit(page, kube) {
  const admin = (await api('POST', 'auth/userpass/login/mira', { password }, '', node)).auth.client_token
  await api('POST', 'auth/kubernetes/role/platform', { bound_service_account_names: 'vault-config', bound_service_account_namespaces: 'vault', audience: 'strongroom', token_policies: 'strongroom-admin' }, admin, node)
  await kube.run('apply -f -', readFileSync(new URL('../../../../examples/gitops/manifests/platform-login.yaml', import.meta.url)))
  const path = encodeURIComponent(`it's: "$\{no`)
  await api('POST', `secret/data/${path}`, { data: { 'a b': '1', a_b: '2', no: '3', Metadata: '4', "o'k": '5', smtp: { Host: 'mail', Port: 25 }, hosts: ['a', 'b'] } }, admin, node)
  await page.goto(`${node}/ui/secrets/secret%2F/show/${path}?tab=use`)
  await fill(page, { 'Kubernetes namespace': '123' })
  await click(page, 'button', 'Keep them in Git')
  await look(page, 'newcomer-git')
  equal(await sync(page, 'Download the manifests', kube, '123', 'it-s-no'), { a_b_2: '1', a_b: '2', no: '3', Metadata: '4', o_k: '5', smtp: '{"Host":"mail","Port":25}', hosts: '["a","b"]' }, 'the Secret from Git')
}

export async function firstApplication() {
  const { keys: [key], root_token: root } = await api('POST', 'sys/init', { secret_shares: 1, secret_threshold: 1 }, '', node)
  await api('POST', 'sys/unseal', { key }, '', node)
  await until('the node is active', () => api('GET', 'sys/mounts', undefined, root, node).catch(() => false))
  const page = await open(`${node}/ui/`)
  await replaceRoot(page, root)
  await storeSecret(page)
  const kube = await startKubernetes()
  try {
    for (const object of ['namespace shop', 'namespace vault', 'namespace 123', 'serviceaccount web -n shop']) await kube.run(`create ${object}`)
    await connect(page, kube)
    await connectFromGit(page, kube)
    await oneManifest(page, kube)
  } finally {
    kube.stop()
  }
}

/** The page changes no existing user, and offers no revocation without a working administrator. */
export const noLockout = withSampleData(async () => {
  const page = await enter(keys.root, '/administrator', { ahead: 0 })
  for (const [name, secret, error] of [['ada', 'another password', 'already exists'], ['Ada', password, 'do not allow'], ['ada/password', password, 'Use letters'], ['mira', 'short', 'at least 12']]) {
    await submitAdmin(page, name, secret)
    await alert(page, error)
  }
  equal((await api('GET', 'auth/userpass/users?list=true')).data.keys, ['ada'], 'the users')
  const test = async () => {
    await submitAdmin(page, 'mira', password)
    await page.getByText('The login works').waitFor()
  }
  await test()
  await api('DELETE', 'auth/userpass/users/mira')
  await click(page, 'button', 'Keep it for now')
  await page.getByText('The login no longer works').waitFor()

  await test()
  await page.clock.fastForward(16 * 60_000)
  await signIn(page, await tokenWith({ 'secret/*': ['read'] }))
  await page.getByText('This page needs a root token').waitFor() // the next person does not get the tested login
  await page.clock.fastForward(16 * 60_000)
  await signIn(page, keys.root)
  await test()
  await click(page, 'button', 'Keep it for now')
  await page.getByRole('heading', { name: 'Start' }).waitFor()
  await api('DELETE', 'sys/policies/acl/strongroom-admin')
})

/** Connecting an application overwrites nothing, and gives nobody else the secret. */
export const noWiderAccess = withSampleData(async () => {
  const post = (path, body) => api('POST', `apps/${path}`, body)
  const tab = (name) => `/secrets/secret%2F/show/teams/payments/${name}?tab=use&namespace=apps`
  await post('sys/auth/k3s/prod', { type: 'kubernetes' })
  await post('auth/k3s/prod/role/old', { bound_service_account_names: 'web', bound_service_account_namespaces: 'team-*', token_policies: 'payments' })
  await post('identity/group', { name: 'others', policies: ['planned'] })
  const page = await enter(keys.root, tab('stripe'))
  const role = page.getByLabel('Role', { exact: true })
  await settled(page)
  await expect(role, 'the proposed role, while only a broad one exists').toHaveValue('new')
  await role.selectOption({ label: 'old' })
  const refusal = page.getByText('does not admit this service account')
  for (const [namespace, state] of [['shop', 'visible'], ['team-a', 'detached']]) {
    await fill(page, { 'Kubernetes namespace': namespace })
    await refusal.waitFor({ state })
  }
  await role.selectOption('new')
  for (const [name, error] of [['old', 'role old already exists'], ['payments', 'policy payments already exists'], ['planned', 'the group “others”']]) {
    await fill(page, { 'Kubernetes namespace': 'shop', 'Name of the role and policy': name, 'Server address': 'http://vault.vault:8200' })
    await click(page, 'button', 'Create policy and role')
    await alert(page, error)
  }
  equal((await api('GET', 'apps/sys/policies/acl?list=true')).data.keys.filter((name) => ['old', 'planned'].includes(name)), [], 'policies of refused attempts')

  await fill(page, { 'Name of the role and policy': 'shop' })
  await page.route('**/role/shop', (route) => route.request().method() === 'POST' ? route.fulfill({ status: 503, json: { errors: ['interrupted'] } }) : route.continue())
  await click(page, 'button', 'Create policy and role')
  await alert(page, 'interrupted')
  await page.unrouteAll()
  await click(page, 'button', 'Create policy and role')
  await page.getByText('Service accounts: shop/default').waitFor()

  const write = ['create', 'read', 'update']
  const blind = await enter(await tokenWith({ 'apps/secret/*': ['read'], 'apps/auth/k3s/*': write, 'apps/sys/policies/*': write }), tab('stripe'))
  await fill(blind, { 'Kubernetes namespace': 'shop', 'Name of the role and policy': 'planned', 'Server address': 'http://vault.vault:8200' })
  await click(blind, 'button', 'Create policy and role')
  await blind.getByRole('alertdialog').getByText('could not be checked').waitFor()

  await post('secret/data/teams/payments/*', { data: { a: 'b' } })
  const limited = await enter(await tokenWith({ 'apps/secret/data/*': ['read'] }), tab('*'))
  await fill(limited, { 'Kubernetes namespace': 'shop', 'Server address': 'http://vault.vault:8200' })
  await limited.getByText('would read this path as a pattern').waitFor()
  await absent(limited.getByRole('group', { name: 'Policy', exact: true }), 'policies with a wildcard')
}, ['apps'])

/** A secret below secret/apps/NAMESPACE/ needs one manifest, but only while the role apps lets that namespace read it. */
async function oneManifest(page, kube) {
  const admin = (await api('POST', 'auth/userpass/login/mira', { password }, '', node)).auth.client_token
  const post = (path, body) => api('POST', path, body, admin, node)
  const shows = async (text) => {
    await page.goto(`${node}/ui/secrets/secret%2F/show/apps/shop/db?tab=use`)
    await page.getByText(text).waitFor()
  }
  await post('secret/data/apps/shop/db', { data: { password: 'one' } })
  await shows('The role apps does not exist')
  await page.getByLabel('Role', { exact: true }).waitFor()

  const rule = (accessor) => `path "secret/data/apps/{{identity.entity.aliases.${accessor}.metadata.service_account_namespace}}/*" { capabilities = ["read"] }\n`
  const policy = rule((await api('GET', 'sys/auth/kubernetes', undefined, admin, node)).data.accessor)
  const grant = async (policy, change) => {
    await post('sys/policies/acl/strongroom-apps', { policy })
    await post('auth/kubernetes/role/apps', { bound_service_account_names: '*', bound_service_account_namespaces: '*', audience: 'strongroom-apps', token_policies: 'strongroom-apps', ...change })
  }
  for (const broken of [[rule('auth_kubernetes_gone')], [policy, { audience: 'other' }], [policy, { bound_service_account_namespaces: 'shop-2' }]]) {
    await grant(...broken)
    await shows('does not let shop/default read')
  }

  await grant(policy)
  await shows('everything in the Kubernetes namespace shop')
  await look(page, 'newcomer-one-manifest')
  const { spec } = JSON.parse(await kube.run('apply --dry-run=server -o json -f -', await snippet(page, 'VaultSecret manifest')))
  equal([Object.keys(spec), spec.source.kv.path, spec.target.name], [['source', 'target'], 'secret/apps/shop/db', 'db'], 'the one manifest')
  equal(await snippet(page, 'In the pod’s container'), "envFrom:\n  - secretRef:\n      name: 'db'\n", 'envFrom')
  await click(page, 'button', 'Use another role')
  await page.getByLabel('Role', { exact: true }).selectOption({ label: 'apps' })
  await fill(page, { 'Kubernetes namespace': 'shop-2', 'Service account': 'default' })
  await page.getByText('does not admit this service account').waitFor()

  await post('sys/policies/acl/reader', { policy: 'path "secret/*" { capabilities = ["read"] }' })
  const reader = await open(page.url())
  await signIn(reader, (await post('auth/token/create', { policies: ['reader'] })).auth.client_token)
  await reader.getByText('which could not be checked').waitFor()
}
