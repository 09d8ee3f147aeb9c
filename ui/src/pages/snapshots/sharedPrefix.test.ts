import { expect, test, vi } from 'vitest'
import { ApiError } from '../../api/errors'
import type { Guard } from '../../kit/guard'
import { confirmIfShared } from './sharedPrefix'

test.each([
  { error: 'set allow_shared_prefix=true', confirms: true, sent: [{}, { allow_shared_prefix: true }] },
  { error: 'set allow_shared_prefix=true', confirms: false, sent: [{}] },
  { error: 'the bucket does not exist', confirms: true, sent: [{}] },
])('insists only with consent: $error, $confirms', async ({ error, confirms, sent }) => {
  const confirm = () => (confirms ? Promise.resolve() : Promise.reject(new Error('cancelled')))
  const save = vi.fn().mockRejectedValue(new ApiError(400, [error], 'schedule'))

  await expect(confirmIfShared({ confirm } as unknown as Guard, save)).rejects.toThrow()
  expect(save.mock.calls.flat()).toEqual(sent)
})
