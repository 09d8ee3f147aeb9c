import { expect, test } from 'vitest'
import { defaultsOf, locationParameters, type ProviderName, providerOf, splitBucketURL } from './providers'

const account = '0123456789abcdef0123456789abcdef'
const r2 = `https://${account}.r2.cloudflarestorage.com`
const sent = (provider: ProviderName, endpoint: string) => Object.values(locationParameters({ ...defaultsOf(provider), endpoint }))

test('the provider fills in what follows from it', () => {
  expect(sent('r2', ` ${account.toUpperCase()} `)).toEqual([r2, 'auto', true])
  expect(sent('r2', `https://${account}.eu.r2.cloudflarestorage.com`)).toEqual([`https://${account}.eu.r2.cloudflarestorage.com`, 'auto', true])
  expect(sent('b2', 's3.eu-central-003.backblazeb2.com')).toEqual(['s3.eu-central-003.backblazeb2.com', 'eu-central-003', true])
  expect(sent('minio', 'http://nas:9000')).toEqual(['http://nas:9000', 'us-east-1', true])
  expect(sent('s3', 'typed for another provider')).toEqual(['', '', false])
})

test('only Amazon works without an endpoint', () => {
  for (const provider of ['r2', 'b2', 'minio', 'other'] as const) expect(() => sent(provider, ' ')).toThrow('Enter the endpoint.')
  expect(() => sent('r2', account.slice(1))).toThrow('32 hexadecimal digits')
  expect(() => sent('b2', 'api.backblazeb2.com')).toThrow('looks like')
})

test('the form shows a stored location without changing it', () => {
  const stored: [string, string, ProviderName][] = [
    [r2, 'auto', 'r2'],
    [r2, 'us-east-1', 'other'],
    ['', 'eu-west-1', 's3'],
    ['https://s3.us-west-004.backblazeb2.com', 'us-west-004', 'b2'],
    ['https://s3.us-west-004.backblazeb2.com', '', 'other'],
    ['garage', 'garage', 'other'],
  ]
  for (const [endpoint, region, provider] of stored) {
    expect(providerOf(endpoint, region)).toBe(provider)
    expect(Object.values(locationParameters({ provider, endpoint, region, pathStyle: false }))).toEqual([endpoint, region, false])
  }
})

test('R2’s URL of a bucket has the bucket’s name', () => {
  expect(splitBucketURL(`${r2}/backups`)).toEqual({ endpoint: r2, bucket: 'backups' })
  expect(splitBucketURL(`${r2}/`)).toBeUndefined()
})
