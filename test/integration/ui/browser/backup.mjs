// Backups in a bucket: the form, the warning on the start page, and a node that is restored.
import { spawn } from 'node:child_process'
import { confirm } from './destroy.mjs'
import { api, both, check, enter, equal, eventually, keys, nodes, open, setting, tokenWith, until } from './lib.mjs'
import { field } from './records.mjs'

export const auto = 'sys/storage/raft/snapshot-auto'
const { good, refusing } = setting.buckets

/** The parameters of a schedule that writes to a test's bucket. */
export const planFor = (bucket, prefix) => ({ storage_type: 'aws-s3', interval: '1h', retain: 50, path_prefix: prefix, aws_s3_bucket: bucket.Bucket, aws_s3_endpoint: bucket.Endpoint,
  aws_s3_region: bucket.Region, aws_s3_force_path_style: true, aws_access_key_id: bucket.AccessKeyID, aws_secret_access_key: bucket.SecretAccessKey })

/** The paths for which a page gets `status` from now on. */
export function watchStatus(page, status) {
  const paths = []
  page.on('response', (r) => { if (r.status() === status) paths.push(new URL(r.url()).pathname) })
  return paths
}

/** Checks a page in both themes, and again in a narrow window. */
export async function wideAndNarrow(page, name) {
  await both(page, name)
  await page.setViewportSize({ width: 360, height: 720 })
  await both(page, `small-${name}`)
  await page.setViewportSize({ width: 1280, height: 820 })
}

const warning = (page) => page.getByRole('region', { name: 'Off-site backup' })
const save = (page) => page.getByRole('button', { name: 'Test and save' }).click()

const hasSummary = (page) => page.evaluate(() => performance.getEntriesByType('resource').some((e) => e.name.endsWith('/summary')))

/** Loads the start page, and returns whether it asked for the summary before the network went idle. */
async function asksForSummary(page) {
  const forbidden = watchStatus(page, 403)
  await page.goto(new URL('/ui/', page.url()).href)
  await page.getByRole('heading', { name: 'Recent secrets' }).waitFor()
  await page.waitForLoadState('networkidle')
  equal(forbidden, [], 'refused requests of the start page')
  return hasSummary(page)
}

/** The start page warns, a wrong key is diagnosed at the form, the right one works, and the warning goes. */
export async function setUp() {
  const page = await enter(keys.root, '/')
  await warning(page).getByText('There is no off-site backup.').waitFor()
  await both(page, 'backup-warning')
  await page.getByRole('link', { name: 'Set up a bucket' }).click()
  await eventually(() => page.getByLabel('Provider').locator('option:checked').innerText(), 'Cloudflare R2', 'the first provider')
  await field(page, 'Bucket name').fill(good.Bucket)
  await field(page, 'Access key ID').fill(good.AccessKeyID)
  await field(page, 'Secret access key').fill('not-the-right-key')
  await field(page, 'Account ID or S3 endpoint').fill(good.Endpoint)
  await field(page, 'Interval').fill('hourly')
  await save(page)
  await page.getByRole('alert').filter({ hasText: 'Enter a duration' }).waitFor()
  await field(page, 'Interval').fill('2h')
  await save(page)
  await page.getByRole('alert').filter({ hasText: /not saved.*secret/i }).waitFor()
  await wideAndNarrow(page, 'bucket-refused')
  await eventually(() => field(page, 'Secret access key').inputValue(), 'not-the-right-key', 'what was typed before the refusal')
  await field(page, 'Secret access key').fill(good.SecretAccessKey)
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Keep these outside the cluster' }).waitFor()
  await page.getByText(`s3://${good.Bucket}/strongroom`).waitFor()
  await page.getByText('At least 3 of the 5 shares').waitFor()
  await wideAndNarrow(page, 'bucket-keep')
  const stored = (await api('GET', `${auto}/config/offsite`)).data
  equal([stored.aws_s3_region, stored.interval, stored.on_change], ['auto', 7200, 10], 'the schedule')

  await page.getByRole('link', { name: 'Show the schedules' }).click()
  await page.getByRole('region', { name: 'Schedule offsite' }).getByText('working').waitFor()
  await page.getByRole('link', { name: 'Edit offsite' }).click()
  await field(page, 'Prefix').fill('moved')
  await both(page, 'bucket-edit')
  const kept = await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }, history.state, location.href]) + document.body.outerHTML)
  for (const key of [good.AccessKeyID, good.SecretAccessKey]) check(!kept.includes(key), 'the browser still has a key')
  await save(page)
  await page.getByText(`s3://${good.Bucket}/moved`).waitFor()
  equal((await api('GET', `${auto}/config/offsite`)).data, { ...stored, path_prefix: 'moved' }, 'the schedule, with its keys')

  await page.getByRole('link', { name: 'Show the schedules' }).click()
  await page.getByRole('link', { name: 'Edit offsite' }).click()
  await page.getByLabel('Source').selectOption('environment')
  await save(page)
  await page.getByText('The server tested its access to the bucket').waitFor()
  check((await api('GET', `${auto}/config/offsite`)).data.credentials_source !== stored.credentials_source, 'the schedule still has its own keys')

  await until('the backup is healthy', async () => (await api('GET', `${auto}/summary`)).data.healthy)
  await asksForSummary(page)
  await until('the start page has the summary', () => hasSummary(page)) // a busy browser can pause for longer than "networkidle" waits
  equal(await warning(page).count(), 0, 'warnings with a healthy backup')

  await api('POST', `${auto}/config/second`, planFor(refusing, '<img src=x onerror=alert(1)>'))
  await until('the upload fails', async () => (await api('GET', `${auto}/status/second`)).data.consecutive_errors > 0)
  await page.reload()
  await warning(page).getByText(/"second" failed/).waitFor()
  await both(page, 'backup-failing')
  await page.getByRole('link', { name: 'Check the schedules' }).click()
  const second = page.getByRole('region', { name: 'Schedule second' })
  await second.getByText('failed', { exact: true }).waitFor()
  await second.getByText(`s3://${refusing.Bucket}/<img src=x onerror=alert(1)>`, { exact: true }).waitFor()
  await wideAndNarrow(page, 'schedules')
  for (const name of ['second', 'offsite']) {
    await page.getByRole('button', { name: `Delete ${name}` }).click()
    await confirm(page, 'Delete')
    await page.getByRole('region', { name: `Schedule ${name}` }).waitFor({ state: 'detached' })
  }
}

/** Only those who may read the summary are warned, and nobody on a dev server. */
export async function whoIsWarned() {
  const plain = await enter(await tokenWith({ 'secret/*': ['read'] }, 'plain'))
  check(!await asksForSummary(plain), 'a token that may not read the summary asked for it')
  await plain.close()

  const watcher = await enter(await tokenWith({ [`${auto}/summary`]: ['read'] }, 'watcher'), '/')
  await warning(watcher).getByText('Tell an administrator.').waitFor()
  await watcher.close()

  const address = process.env.DEV_ADDRESS
  const dev = spawn(process.env.VAULT_BIN, ['server', '-dev', '-dev-root-token-id=dev', '-dev-no-store-token', `-dev-listen-address=${address}`], { env: { HOME: process.env.HOME }, stdio: 'ignore' })
  try {
    await until('the dev server is ready', () => api('GET', 'auth/token/lookup-self', undefined, 'dev', `http://${address}`).catch(() => false))
    const page = await enter('dev', '/secrets', { node: `http://${address}` })
    check(!await asksForSummary(page), 'a dev server was asked for the summary')
    await page.close()
  } finally {
    dev.kill()
  }
}

/** An empty node offers a restore, says that it waits for a bucket, and names the snapshot that it asks the keys of. */
export async function restoredNode() {
  const waiting = await open(setting.buckets.waiting + '/ui/')
  await waiting.getByText('This node is waiting to restore from a bucket.').waitFor()
  await wideAndNarrow(waiting, 'restore-waiting')
  await waiting.close()

  const page = await open(process.env.EMPTY_NODE + '/ui/')
  await page.getByRole('group', { name: 'Restore command' }).getByText('s3://BUCKET/PREFIX').waitFor()
  const snapshot = await (await fetch(`${nodes[0]}/v1/sys/storage/raft/snapshot`, { headers: { 'X-Vault-Token': keys.root } })).blob()
  const response = await fetch(`${process.env.EMPTY_NODE}/v1/sys/storage/raft/snapshot`, { method: 'POST', body: snapshot })
  check(response.ok, `the restore: ${await response.text()}`)
  await page.getByText('A snapshot was restored to this node.').waitFor()
  await page.getByText((await api('GET', 'sys/seal-status')).cluster_name, { exact: true }).first().waitFor()
  await wideAndNarrow(page, 'restore-unseal')
  for (const [i, share] of keys.shares.slice(0, 3).entries()) {
    await page.getByText(`${i} of 3 shares entered`).waitFor()
    await field(page, 'Key share').fill(share)
    await page.getByRole('button', { name: 'Enter share' }).click()
  }
  await page.getByRole('button', { name: 'Sign in' }).waitFor()
}
