import type { Collection } from '../engines/records'

export const keys: Collection = {
  id: 'keys',
  many: 'Keys',
  one: 'key',
  about: 'Generate a key for an authenticator app, or import one from another service.',
  deleted:
    'The key’s shared secret will be lost. Only a snapshot or an export of the whole cluster can bring it back. The server can no longer generate or validate codes for this key.',
  createNeeds: 'update',
}
