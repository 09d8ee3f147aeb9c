import { PageHead } from '../../kit'
import { Requests } from '../secrets/Requests'
import { EngineTrail } from './RecordPage'

/** The generated forms of an engine that has pages of its own, for the routes that these do not cover. */
export function AllRequests({ mount, type }: { mount: string; type: string }) {
  return (
    <div>
      <PageHead above={<EngineTrail mount={mount} />} title="All requests" about="A form for every API route of this engine." />
      <Requests mount={mount} type={type} />
    </div>
  )
}
