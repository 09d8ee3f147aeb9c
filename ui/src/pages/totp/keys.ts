import type { Collection } from '../engines/records'

export const keys: Collection = {
  id: 'keys',
  many: 'Keys',
  one: 'key',
  about: 'Generate a key for an authenticator app, or import one from another service.',
  deleted: 'The key’s shared secret is lost, because it cannot be exported. The key’s codes can no longer be read or checked here. This cannot be undone.',
  createNeeds: 'update',
}
