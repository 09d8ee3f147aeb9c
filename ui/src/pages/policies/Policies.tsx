import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useState } from 'react'
import { useMay } from '../../api/queries'
import { Badge, counted, Empty, Icon, Loading, openFirstRow, PageHead, Problem, SearchField, Table } from '../../kit'
import { Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { CheckAccess } from '../access/CheckAccess'
import { Review, useMayReview } from '../access/Review'
import { PasswordList } from './Passwords'
import { names } from './policies'
import { Tester } from './Tester'

/** What tokens may do, by name. */
export default function Policies() {
  const mayPasswords = useMay('sys/policies/password', 'list')
  const mayReview = useMayReview()
  const [tab] = useLinkedTab()
  return (
    <div>
      <PageHead title="Policies" about="Policies define what a token may do. Everything else is denied.">
        <NewPolicy />
      </PageHead>
      <Tabs
        label="About policies"
        tabs={[
          { id: 'list', label: 'Policies', show: () => <List /> },
          { id: 'test', label: 'Test a token', show: () => <Tester /> },
          { id: 'access', label: 'Check access', show: () => <CheckAccess /> },
          (mayReview || tab === 'review') && { id: 'review', label: 'Review', show: () => <Review /> },
          mayPasswords && { id: 'passwords', label: 'Passwords', show: () => <PasswordList /> },
        ]}
      />
    </div>
  )
}

function NewPolicy() {
  return (
    useMay('sys/policies/acl/new', 'update') && (
      <Link className="button primary" to="/policies/create" data-create>
        <Icon name="plus" />
        Create policy
      </Link>
    )
  )
}

function List() {
  const { data, error, refetch } = useQuery(names)
  const [filter, setFilter] = useState('')
  if (error) return <Problem error={error} retry={() => void refetch()} />
  if (!data) return <Loading />
  const rows = data.filter((n) => n.includes(filter.trim().toLowerCase()))
  return (
    <div className="stack">
      <SearchField label={`Filter ${counted(data.length, 'policy', 'policies')}`} value={filter} onChange={setFilter} onKeyDown={openFirstRow} />
      <div className="card">
        <Table
          label="Policies"
          rows={rows}
          id={(n) => n}
          empty={
            <Empty icon="shield" title="No matches">
              <p>No name contains “{filter}”.</p>
            </Empty>
          }
          columns={[
            {
              head: 'Name',
              cell: (n) =>
                n === 'root' ? (
                  <strong>root</strong>
                ) : (
                  <Link className="break" to="/policies/edit/$name" params={{ name: n }}>
                    {n}
                  </Link>
                ),
            },
            {
              head: 'Kind',
              cell: (n) =>
                n === 'root' ? (
                  <span className="muted">Full access. This policy has no rules to show.</span>
                ) : n === 'default' ? (
                  <Badge>every token has it</Badge>
                ) : null,
            },
          ]}
        />
      </div>
    </div>
  )
}
