// What the form for a bucket knows about S3 providers, and how it turns its fields into a request.

export interface Provider {
  label: string
  /** The endpoint's field. Amazon needs none. */
  endpoint?: { label: string; hint: string }
  /** The hint of the region's field. Without one, the region follows from the provider or the endpoint. */
  regionHint?: string
  region: string
  pathStyle: boolean
  keyHint: string
}

export const providers = {
  r2: {
    label: 'Cloudflare R2',
    endpoint: {
      label: 'Account ID or S3 endpoint',
      hint: 'Copy the account ID from R2’s overview page. If the bucket is restricted to a jurisdiction, such as the EU, paste the bucket’s S3 endpoint instead.',
    },
    region: 'auto',
    pathStyle: true,
    keyHint: 'Create an R2 API token with “Object Read & Write” for this bucket only.',
  },
  s3: {
    label: 'Amazon S3',
    regionHint: 'Such as eu-central-1.',
    region: '',
    pathStyle: false,
    keyHint: 'The key must be allowed to list the bucket, and to put, get and delete its objects.',
  },
  b2: {
    label: 'Backblaze B2',
    endpoint: { label: 'Endpoint', hint: 'Copy the endpoint from the bucket’s page in Backblaze. It looks like s3.us-west-004.backblazeb2.com.' },
    region: '',
    pathStyle: true,
    keyHint: 'The keyID of an application key that may read and write this bucket. Backblaze’s master application key does not work here.',
  },
  minio: {
    label: 'MinIO or Garage',
    endpoint: { label: 'Endpoint', hint: 'Such as https://s3.example.com:9000. The service must run outside the cluster that you back up.' },
    regionHint: 'Usually “us-east-1” for MinIO, and “garage” for Garage.',
    region: 'us-east-1',
    pathStyle: true,
    keyHint: 'The key must be allowed to read and write this bucket.',
  },
  other: {
    label: 'Other S3-compatible service',
    endpoint: { label: 'Endpoint', hint: 'The URL of the service’s S3 API.' },
    regionHint: 'Leave it empty if the service has no regions.',
    region: '',
    pathStyle: true,
    keyHint: 'The key must be allowed to list the bucket, and to put, get and delete its objects.',
  },
} satisfies Record<string, Provider>

export type ProviderName = keyof typeof providers

/** The form's fields about where the bucket is. */
export interface Location {
  provider: ProviderName
  endpoint: string
  region: string
  pathStyle: boolean
}

export const defaultsOf = (provider: ProviderName) => ({ provider, region: providers[provider].region, pathStyle: providers[provider].pathStyle })

const backblazeRegion = (endpoint: string) => /^(?:https:\/\/)?s3\.([a-z0-9-]+)\.backblazeb2\.com\/?$/i.exec(endpoint)?.[1]

/** The provider of a stored schedule. It is 'other' unless the provider's form can show the schedule without changing it. */
export function providerOf(endpoint: string, region: string): ProviderName {
  if (endpoint === '') return 's3'
  if (region === 'auto' && /\.r2\.cloudflarestorage\.com\/?$/.test(endpoint)) return 'r2'
  return backblazeRegion(endpoint) === region ? 'b2' : 'other'
}

/** Splits the URL that R2 shows for a bucket, which ends in the bucket's name. */
export function splitBucketURL(text: string): { endpoint: string; bucket: string } | undefined {
  const [, endpoint, bucket] = /^(https:\/\/[^/]+\.r2\.cloudflarestorage\.com)\/([^/]+)\/?$/.exec(text.trim()) ?? []
  return endpoint && bucket ? { endpoint, bucket } : undefined
}

/** The parameters for a location. Throws if the endpoint cannot be the provider's: without one, the server would call Amazon. */
export function locationParameters({ provider, endpoint: typed, region, pathStyle }: Location) {
  const parameters = { aws_s3_endpoint: typed.trim(), aws_s3_region: region.trim(), aws_s3_force_path_style: pathStyle }
  const endpoint = parameters.aws_s3_endpoint
  if (provider === 's3') return { ...parameters, aws_s3_endpoint: '' }
  if (endpoint === '') throw new Error('Enter the endpoint.')
  if (provider === 'r2' && !/[.:]/.test(endpoint)) {
    if (!/^[0-9a-f]{32}$/i.test(endpoint)) throw new Error('An account ID has 32 hexadecimal digits.')
    return { ...parameters, aws_s3_endpoint: `https://${endpoint.toLowerCase()}.r2.cloudflarestorage.com` }
  }
  if (provider !== 'b2') return parameters
  const found = backblazeRegion(endpoint)
  if (!found) throw new Error('A Backblaze endpoint looks like s3.us-west-004.backblazeb2.com.')
  return { ...parameters, aws_s3_region: found }
}
