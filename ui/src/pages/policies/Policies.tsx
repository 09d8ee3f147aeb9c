import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { useMay } from '../../api/queries'
import { Icon, PageHead } from '../../kit'
import { Loaded, Tabs } from '../../kit/parts'
import { useLinkedTab } from '../../kit/useLinkedTab'
import { CheckAccess } from '../access/CheckAccess'
import { Review, useMayReview } from '../access/Review'
import { PasswordList } from './Passwords'
import { PolicyList } from './PolicyList'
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
  return <Loaded of={useQuery(names)}>{(all) => <PolicyList names={all} />}</Loaded>
}
