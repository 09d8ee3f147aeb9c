import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import type { Operation } from '../api/operations'
import { Dialog, Segments } from '.'
import { Explanation } from './Explanation'

// A POST needs create or update, and a denial does not say which.
const writes: { value: Operation; label: string }[] = [
  { value: 'update', label: 'If it exists' },
  { value: 'create', label: 'If it is new' },
]

/** Explains a request that the server denied. */
export default function DenialDialog({ path, operation, onClose }: { path: string; operation: Operation; onClose: () => void }) {
  const [capability, setCapability] = useState(operation)
  return (
    <Dialog title="Why was I denied?" onClose={onClose} wide>
      <div className="stack">
        {operation === 'update' && (
          <div>
            <Segments label="Kind of write" value={capability} options={writes} onChange={setCapability} />
          </div>
        )}
        <Explanation query={{ path, capability, path_type: 'api' }} />
        <p>
          <Link to="/policies" search={{ tab: 'access' }} onClick={onClose}>
            Check another path
          </Link>
        </p>
      </div>
    </Dialog>
  )
}
