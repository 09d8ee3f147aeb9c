// Backups in a bucket: the form, the warning on the start page, and a node that is restored.
import { confirm } from './confirmations.mjs'
import { field } from './form-fixtures.mjs'
import { absent, api, both, check, enter, equal, eventually, expect, keys, nodes, open, setting, settled, until } from './lib.mjs'

export const auto = 'sys/storage/raft/snapshot-auto'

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

const warning = (page) => page.getByRole('region', { name: 'Can I lose every disk?' })
const save = (page) => page.getByRole('button', { name: 'Test and save' }).click()

/** The start page warns, a wrong key is diagnosed at the form, the right one works, and the warning goes. */
export async function setUp() {
  const { good, refusing } = setting.buckets
  const page = await enter(keys.root, '/')
  await warning(page).getByText(/no off-site backup/).waitFor()
  await both(page, 'backup-warning')
  await page.getByRole('link', { name: 'Manage backups' }).click()
  await page.getByRole('link', { name: 'Set up a bucket' }).click()
  await eventually(() => page.getByLabel('Provider').locator('option:checked').innerText(), 'Cloudflare R2', 'the first provider')
  await field(page, 'Bucket name').fill(good.Bucket)
  await field(page, 'Access key ID').fill(good.AccessKeyID)
  await field(page, 'Secret access key').fill('not-the-right-key')
  await field(page, 'Account ID or S3 endpoint').fill(good.Endpoint)
  await field(page, 'Interval').fill('hourly')
  await save(page)
  await page.getByRole('alert').filter({ hasText: 'Enter a duration' }).waitFor()
  await expect(field(page, 'Interval'), 'the field with the error').toHaveAttribute('aria-invalid', 'true')
  await field(page, 'Interval').fill('2h')
  await save(page)
  await page.getByRole('alert').filter({ hasText: /not saved.*secret/i }).waitFor()
  await wideAndNarrow(page, 'bucket-refused')
  await expect(field(page, 'Secret access key'), 'what was typed before the refusal').toHaveValue('not-the-right-key')
  await field(page, 'Secret access key').fill(good.SecretAccessKey)
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Keep these outside the cluster' }).waitFor()
  await page.getByText(`s3://${good.Bucket}/strongroom`).waitFor()
  await page.getByText('At least 3 of the 5 shares').waitFor()
  await wideAndNarrow(page, 'bucket-keep')
  const stored = (await api('GET', `${auto}/config/offsite`)).data
  equal([stored.aws_s3_region, stored.interval, stored.on_change], ['auto', 7200, 10], 'the schedule')

  await page.getByRole('link', { name: 'Show the schedules' }).click()
  await page.getByRole('region', { name: 'Schedule offsite' }).getByText('on schedule').waitFor()
  await page.getByRole('link', { name: 'Edit offsite' }).click()
  await field(page, 'Prefix').fill('moved')
  await both(page, 'bucket-edit')
  await settled(page)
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

  await until('the backup is healthy', async () => (await api('GET', 'sys/doctor')).data.checks.find((c) => c.id === 'backup').status === 'ok', 60_000)
  await page.goto(`${nodes[0]}/ui/`)
  await page.getByText(/checks? passed/).click()
  await page.getByRole('list', { name: 'Passed checks' }).getByText('Can I lose every disk?').waitFor()
  await absent(warning(page), 'warnings with a healthy backup')

  await api('POST', `${auto}/config/second`, planFor(refusing, '<img src=x onerror=alert(1)>'))
  await until('the upload fails', async () => (await api('GET', `${auto}/status/second`)).data.consecutive_errors > 0)
  await page.reload()
  await warning(page).getByText(/"second" failed/).waitFor()
  await both(page, 'backup-failing')
  await page.getByRole('link', { name: 'Manage backups' }).click()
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
