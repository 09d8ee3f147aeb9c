/** The kinds of request that a policy can allow. */
export const operations = ['read', 'list', 'scan', 'create', 'update', 'patch', 'delete', 'recover', 'subscribe'] as const
export type Operation = (typeof operations)[number]
