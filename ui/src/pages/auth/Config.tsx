import { useRequestSchema } from '../../api/schema'
import { ConfigForm } from '../../kit/ConfigForm'
import { useFresh } from '../../kit/Fresh'
import { Loaded } from '../../kit/parts'
import { kinds, settings } from './methods'

/** The configuration of an auth method. */
export function Config({ at, type }: { at: string; type: string }) {
  const path = `auth/${at}/config`
  const described = useRequestSchema(`/${path}`)
  const found = useFresh(settings(path))
  const kind = kinds[type]
  return (
    <Loaded of={described}>
      {(schema) => (
        <Loaded of={found}>
          {(stored) => (
            <ConfigForm
              of="method"
              path={path}
              queryKey={['auth', path]}
              schema={schema}
              stored={stored}
              first={kind?.settings}
              merges={kind?.merges}
              savedText={kind?.login ? 'Configuration saved. To check the configuration, test a sign-in.' : undefined}
            />
          )}
        </Loaded>
      )}
    </Loaded>
  )
}
