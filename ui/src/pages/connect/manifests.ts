import { encodePath } from '../../api/client'
import { shellQuote, vaultCommand } from '../../kit/shell'
import { at } from '../secrets/kv'
import { type Application, roleFields, rolePath, type Source } from './application'

// Manifests and commands for a secret. None contains its values.

const unicodeEscape = (char: string) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`

/** A YAML string. It is always quoted, because "no" and "123" are valid names. */
const yaml = (text: string) =>
  /[\p{Cc}\u2028\u2029]/u.test(text) ? JSON.stringify(text).replace(/[\p{Cc}\u2028\u2029]/gu, unicodeEscape) : `'${text.replaceAll("'", "''")}'`

/** Writes a path so that the CLI cannot ignore a space at one of its ends. */
const keepOuterSpaces = (path: string) => path.replace(/^[\s\u0085]/, '/$&').replace(/[\s\u0085]$/, '$&/.')
const exactPath = (path: string) => shellQuote(keepOuterSpaces(path))

/** Gives each key a name of its own. A key that is valid keeps its name. */
function renameKeys(keys: string[], toValid: (key: string) => string) {
  const taken = new Set(keys.filter((key) => toValid(key) === key))
  return keys.map((key) => {
    let name = toValid(key)
    for (let n = 2; name !== key && taken.has(name); n++) name = `${toValid(key)}_${n}`
    taken.add(name)
    return { key, name }
  })
}

export const cli = ({ kv, path, namespace }: Source) =>
  `${vaultCommand('kv get', namespace)} -mount=${exactPath(kv.mount.replace(/\/$/, ''))} ${path.startsWith('-') ? '-- ' : ''}${exactPath(path)}`

const isVariableName = (key: string) => /^[A-Za-z_]\w*$/.test(key)

/** Starts a program with the secret's keys as variables. Undefined if the path has a "#", which -env takes for the start of a key. */
export function runCommand({ kv, path, keys, namespace }: Source) {
  // The CLI takes a leading data/ for the API's own.
  const fullPath = path.startsWith('data/') ? at.data(kv, path) : kv.mount + path
  if (fullPath.includes('#')) return undefined

  // Without the slash, a mount such as a=b/ would name a variable.
  const source = keepOuterSpaces(kv.mount.includes('=') ? `/${fullPath}` : fullPath)
  const named = keys.filter((key) => key !== '') // -env cannot refer to an empty key
  const variables = renameKeys(named, (key) => key.replace(/\W/g, '_').replace(/^\d/, '_$&'))
  const values = keys.every(isVariableName) ? [source] : variables.map(({ key, name }) => `${name}=${source}#${key}`)

  const words = [vaultCommand('run', namespace), ...values.map((value) => `-env=${shellQuote(value)}`), '-- ./your-app']
  return words.join(values.length > 1 ? ' \\\n  ' : ' ')
}

export const curl = ({ kv, path, namespace }: Source, address: string) =>
  `curl -H "X-Vault-Token: $VAULT_TOKEN"${namespace && ` -H ${shellQuote(`X-Vault-Namespace: ${namespace}`)}`} ${shellQuote(`${address}/v1/${encodePath(at.data(kv, path))}`)}`

/** Allows reading this secret and nothing else. HCL would read "${" as the start of an expression. */
export const policy = ({ kv, path }: Source) =>
  `path ${JSON.stringify(at.data(kv, path)).replace(/\$(?=\{)/g, unicodeEscape)} {\n  capabilities = ["read"]\n}\n`

export const roleCommand = (source: Source, app: Application) =>
  [
    `${vaultCommand('write', source.namespace)} ${shellQuote(rolePath(app))}`,
    ...Object.entries(roleFields(app)).map(([name, value]) => shellQuote(`${name}=${value}`)),
  ].join(' \\\n  ')

const resource = (kind: string, name: string, namespace: string, spec: string[]) => `apiVersion: secrets.hashicorp.com/v1beta1
kind: ${kind}
metadata:
  name: ${yaml(name)}
  namespace: ${yaml(namespace)}
spec:
  ${spec.filter(Boolean).join('\n  ')}
`

/** Renames the keys that a Secret cannot have. If there are none, the operator needs no template, and also syncs keys that are added later. */
function template(keys: string[]): string[] {
  const validKey = (key: string) => key.slice(0, 240).replace(/[^\w.-]|^\.(?=\.|$)|^$/g, '_')
  if (keys.every((key) => validKey(key) === key)) return []
  const lines = renameKeys(keys, validKey).map(({ key, name }) => `      ${yaml(name)}: ${yaml(`{{ index .Secrets ${JSON.stringify(key)} }}`)}`)
  return ['  template:', '    stringData:', ...lines]
}

export const vaultSecret = ({ kv, path, keys, namespace }: Source, app: Application) =>
  resource('VaultSecret', app.name, app.namespace, [
    'vault:',
    `  address: ${yaml(app.address)}`,
    namespace && `  namespace: ${yaml(namespace)}`,
    '  auth:',
    '    kubernetes:',
    `      mountPath: ${yaml(app.mount)}`,
    `      role: ${yaml(app.role)}`,
    `      serviceAccount: ${yaml(app.serviceAccount)}`,
    app.audience && `      audiences: [${yaml(app.audience)}]`,
    'source:',
    '  kv:',
    `    path: ${yaml(kv.mount + path)}`,
    `    version: '${kv.v2 ? 2 : 1}'`,
    'target:',
    `  name: ${yaml(app.name)}`,
    ...template(keys),
  ])

/** It names no login, so the operator uses the role apps. */
export const appsVaultSecret = ({ kv, path, keys }: Source, namespace: string, name: string) =>
  resource('VaultSecret', name, namespace, ['source:', '  kv:', `    path: ${yaml(kv.mount + path)}`, 'target:', `  name: ${yaml(name)}`, ...template(keys)])

/** The part of a container that turns a Secret's keys into variables. */
export const envFrom = (name: string) => `envFrom:\n  - secretRef:\n      name: ${yaml(name)}\n`

function configResource(kind: string, source: Source, app: Application, spec: string[]) {
  const [namespace = '', vaultAuth = ''] = app.vaultAuth.split('/')
  return resource(kind, app.role, namespace, [`vaultAuthRef: ${yaml(vaultAuth)}`, source.namespace && `namespace: ${yaml(source.namespace)}`, ...spec])
}

export const vaultPolicy = (source: Source, app: Application) =>
  configResource('VaultPolicy', source, app, ['rules:', `  - path: ${yaml(at.data(source.kv, source.path))}`, '    capabilities: [read]'])

export const vaultAuthRole = (source: Source, app: Application) =>
  configResource('VaultAuthRole', source, app, [
    `mount: ${yaml(app.mount)}`,
    `serviceAccountNamespaces: [${yaml(app.namespace)}]`,
    `serviceAccounts: [${yaml(app.serviceAccount)}]`,
    `policies: [${yaml(app.role)}]`,
    `ttl: ${roleFields(app).token_ttl}`,
    'data:',
    `  token_max_ttl: ${roleFields(app).token_max_ttl}`,
    app.audience && `  audience: ${yaml(app.audience)}`,
  ])
