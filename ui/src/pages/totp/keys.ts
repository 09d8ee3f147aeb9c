import type { Collection } from '../engines/records'

export const keys: Collection = {
  id: 'keys',
  many: 'Keys',
  one: 'key',
  about: 'Generate a key for an authenticator app, or import one from another service.',
  deleted: 'Its shared secret cannot be exported, so it is lost. Its codes can no longer be read or checked here. This cannot be undone.',
  createNeeds: 'update',
}
