import { CheckField, SecretField, Select, TextArea, TextField } from '../../kit'
import { Card } from '../../kit/parts'
import { apiNames, type Draft } from './draft'
import type { Plan } from './plans'
import { defaultsOf, type Provider, type ProviderName, providers, splitBucketURL } from './providers'

interface Props {
  draft: Draft
  set: (changes: Partial<Draft>) => void
  /** The stored schedule, unless this is a new one. */
  plan?: Plan
}

export function BucketFields(props: Props) {
  return (
    <>
      <Where {...props} />
      <Credentials {...props} />
      <Timing {...props} />
    </>
  )
}

/** Returns a function that connects a text field to the draft. */
function bindFields({ draft, set }: Props) {
  return (key: keyof typeof apiNames) => ({
    value: draft[key],
    onChange: (value: string) => set({ [key]: value }),
    field: apiNames[key],
    code: true,
  })
}

function Where(props: Props) {
  const { draft, set } = props
  const field = bindFields(props)
  const provider: Provider = providers[draft.provider]
  return (
    <Card title="Bucket">
      <Select
        label="Provider"
        value={draft.provider}
        onChange={(name) => set(defaultsOf(name as ProviderName))}
        options={Object.entries(providers).map(([value, { label }]) => ({ value, label }))}
      />
      {provider.endpoint && (
        <TextField {...field('endpoint')} {...provider.endpoint} onChange={(endpoint) => set(splitBucketURL(endpoint) ?? { endpoint })} required />
      )}
      {provider.regionHint && <TextField {...field('region')} label="Region" hint={provider.regionHint} />}
      <TextField {...field('bucket')} label="Bucket name" hint="Create the bucket first, and keep it private." required />
      <TextField {...field('prefix')} label="Prefix" hint="The folder in the bucket. Use a different folder for each cluster." />
      {draft.provider === 'other' && (
        <CheckField
          label="Put the bucket’s name in the path, not in the host name"
          field="aws_s3_force_path_style"
          checked={draft.pathStyle}
          onChange={(pathStyle) => set({ pathStyle })}
        />
      )}
      {(draft.provider === 'minio' || draft.provider === 'other' || draft.ca !== '') && (
        <TextArea {...field('ca')} label="CA certificate" hint="In PEM. Needed only if a private CA signed the endpoint’s certificate." rows={2} />
      )}
    </Card>
  )
}

function Credentials(props: Props) {
  const { draft, set, plan } = props
  const field = bindFields(props)
  const hints = {
    keep:
      plan?.credentials_source === 'environment'
        ? 'The credentials come from the server’s environment.'
        : 'The schedule keeps using its stored access key. The server never shows that key.',
    keys: 'The server encrypts the access key before storing it, and never shows the key again.',
    environment: 'Every node needs either a pod identity or the environment variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.',
  }
  return (
    <Card title="Credentials">
      <Select
        label="Source"
        hint={hints[draft.credentials]}
        value={draft.credentials}
        onChange={(credentials) => set({ credentials: credentials as Draft['credentials'] })}
        options={[
          ...(plan ? [{ value: 'keep', label: 'Keep the current credentials' }] : []),
          { value: 'keys', label: 'Enter an access key' },
          { value: 'environment', label: 'Use the server’s environment' },
        ]}
      />
      {draft.credentials === 'keys' && (
        <>
          <TextField {...field('keyID')} label="Access key ID" hint={providers[draft.provider].keyHint} required />
          <SecretField {...field('secretKey')} code={undefined} label="Secret access key" required />
        </>
      )}
    </Card>
  )
}

function Timing(props: Props) {
  const { draft, set, plan } = props
  const field = bindFields(props)
  return (
    <Card title="Schedule">
      {!plan && <TextField {...field('name')} label="Name" required />}
      <TextField {...field('interval')} label="Interval" hint="Interval between snapshots, such as 30m or 24h." required />
      <TextField
        {...field('retain')}
        label="Snapshots to keep"
        hint={draft.onChange ? 'The schedule also keeps hourly, daily and weekly snapshots, in addition to this number.' : undefined}
        inputMode="numeric"
        required
      />
      <CheckField
        label="Also after each change"
        hint="A change to a secret, key, policy, role or mount triggers a snapshot. Logins and renewals do not trigger a snapshot."
        checked={draft.onChange}
        onChange={(onChange) => set({ onChange })}
      />
      {draft.onChange && (
        <TextField
          {...field('delay')}
          label="Delay after a change"
          hint="In a large or busy cluster, the actual delay can be longer than this value."
          required
        />
      )}
    </Card>
  )
}
