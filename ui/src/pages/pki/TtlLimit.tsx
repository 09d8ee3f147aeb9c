import { useQuery, useQueryClient } from '@tanstack/react-query'
import { readFields, write } from '../../api/client'
import { useMay } from '../../api/queries'
import { Button, Note, Problem, toast } from '../../kit'
import { secondsOf } from '../../kit/fields'
import { seconds } from '../../kit/parts'
import { useAct } from '../../kit/useAct'

/** Warns that the engine would shorten a TTL, and offers to raise its limit. */
export function TtlLimit({ mount, ttl }: { mount: string; ttl: string }) {
  const client = useQueryClient()
  const tune = `sys/mounts/${mount}tune` as const
  const may = useMay(tune, 'update')
  const act = useAct()
  const { data: limit } = useQuery({
    queryKey: ['tune', tune, 'limit'],
    retry: false,
    queryFn: async ({ signal }) => Number((await readFields(tune, { signal })).data.max_lease_ttl),
  })
  const wanted = secondsOf(ttl)
  if (!limit || !wanted || wanted <= limit) return null
  const raise = async () => {
    await write(tune, { max_lease_ttl: ttl.trim() })
    await client.invalidateQueries({ queryKey: ['tune'] })
    toast(`${mount} now allows TTLs of up to ${seconds(wanted)}.`)
  }
  return (
    <Note kind="warn">
      <p>
        This engine limits TTLs to {seconds(limit)}, so the certificate would be valid for only that long.
        {!may && ' Ask an administrator to raise the max lease TTL of the engine.'}
      </p>
      {act.problem !== undefined && <Problem error={act.problem} />}
      {may && (
        <p>
          <Button small busy={act.busy} onPress={() => void act.run(raise)}>
            Raise the limit to {seconds(wanted)}
          </Button>
        </p>
      )}
    </Note>
  )
}
