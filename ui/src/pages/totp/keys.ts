import type { Collection } from '../engines/records'

export const keys: Collection = {
  id: 'keys',
  many: 'Keys',
  one: 'key',
  about: 'Generate a key for an authenticator app, or import one from another service.',
  deleted:
    'The key’s shared secret will be lost, and you cannot export a copy first. The server can no longer generate or validate codes for this key. This cannot be undone.',
  createNeeds: 'update',
}
