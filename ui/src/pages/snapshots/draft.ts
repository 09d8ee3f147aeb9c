import { duration, secondsOf } from '../../kit/durations'
import { FieldError } from '../../kit/wrong'
import type { Plan } from './plans'
import { defaultsOf, type Location, locationParameters, providerOf } from './providers'

/** The fields of the form for a bucket. The keys exist only here, in the page's memory. */
export interface Draft extends Location {
  name: string
  bucket: string
  prefix: string
  credentials: 'keep' | 'keys' | 'environment'
  keyID: string
  secretKey: string
  interval: string
  onChange: boolean
  delay: string
  retain: string
  ca: string
}

const fresh: Draft = {
  ...defaultsOf('r2'),
  name: 'offsite',
  endpoint: '',
  bucket: '',
  prefix: 'strongroom',
  credentials: 'keys',
  keyID: '',
  secretKey: '',
  interval: '1h',
  onChange: true,
  delay: '10s',
  retain: '24',
  ca: '',
}

export function draftOf(name: string, plan?: Plan): Draft {
  if (!plan) return fresh
  return {
    ...fresh,
    name,
    provider: providerOf(plan.aws_s3_endpoint, plan.aws_s3_region),
    endpoint: plan.aws_s3_endpoint,
    region: plan.aws_s3_region,
    pathStyle: plan.aws_s3_force_path_style,
    bucket: plan.aws_s3_bucket,
    prefix: plan.path_prefix,
    credentials: 'keep',
    interval: duration(plan.interval),
    onChange: plan.on_change > 0,
    delay: plan.on_change > 0 ? duration(plan.on_change) : fresh.delay,
    retain: String(plan.retain),
    ca: plan.aws_s3_ca_certificate,
  }
}

/** The API names of the text fields. */
export const apiNames = {
  name: 'name',
  endpoint: 'aws_s3_endpoint',
  region: 'aws_s3_region',
  bucket: 'aws_s3_bucket',
  prefix: 'path_prefix',
  ca: 'aws_s3_ca_certificate',
  keyID: 'aws_access_key_id',
  secretKey: 'aws_secret_access_key',
  interval: 'interval',
  delay: 'on_change',
  retain: 'retain',
}

function required(draft: Draft, field: 'bucket' | 'keyID' | 'secretKey', what: string) {
  if (!draft[field].trim()) throw new FieldError(apiNames[field], `Enter the ${what}.`)
  return draft[field].trim()
}

function positiveDuration(draft: Draft, field: 'interval' | 'delay') {
  const seconds = secondsOf(draft[field])
  if (!seconds) throw new FieldError(apiNames[field], 'Enter a duration such as 10s, 30m or 1h.')
  return duration(seconds)
}

function location(draft: Draft) {
  try {
    return locationParameters(draft)
  } catch (e) {
    throw new FieldError(apiNames.endpoint, (e as Error).message)
  }
}

function credentials(draft: Draft) {
  if (draft.credentials === 'keep') return {}
  const keys = draft.credentials === 'keys'
  return {
    aws_access_key_id: keys ? required(draft, 'keyID', 'access key ID') : '',
    aws_secret_access_key: keys ? required(draft, 'secretKey', 'secret access key') : '',
    aws_session_token: '',
  }
}

/** The request's body. Throws FieldError. */
export function parameters(draft: Draft) {
  if (!/^[1-9]\d*$/.test(draft.retain.trim())) throw new FieldError('retain', 'Enter a whole number, at least 1.')
  return {
    storage_type: 'aws-s3',
    ...location(draft),
    aws_s3_bucket: required(draft, 'bucket', 'bucket’s name'),
    path_prefix: draft.prefix.trim(),
    ...credentials(draft),
    interval: positiveDuration(draft, 'interval'),
    on_change: draft.onChange ? positiveDuration(draft, 'delay') : '0',
    retain: Number(draft.retain),
    aws_s3_ca_certificate: draft.ca,
  }
}
