import { queryOptions } from '@tanstack/react-query'
import { list, read } from '../../api/client'
import type { Reads } from '../../api/generated'

export const auto = 'sys/storage/raft/snapshot-auto'

export type Plan = Reads['sys/storage/raft/snapshot-auto/config/{name}']['data']
export type Status = Reads['sys/storage/raft/snapshot-auto/status/{name}']['data']
export interface Schedule {
  name: string
  plan: Plan
  /** Undefined if the token may not read it. */
  status?: Status
}

export const inBucket = (plan: Plan) => plan.storage_type === 'aws-s3'
export const locationOf = (plan: Plan) => (inBucket(plan) ? `s3://${plan.aws_s3_bucket}/${plan.path_prefix.replace(/^\/+/, '')}` : plan.path_prefix)

export const schedules = queryOptions({
  queryKey: ['snapshots', 'schedules'],
  refetchInterval: 5000,
  queryFn: async ({ signal }): Promise<Schedule[]> =>
    Promise.all(
      (await list(`${auto}/config`, { signal })).map(async (name) => ({
        name,
        plan: (await read(`${auto}/config/${name}`, { signal })).data,
        status: await read(`${auto}/status/${name}`, { signal }).then(
          (s) => s.data,
          () => undefined,
        ),
      })),
    ),
})
