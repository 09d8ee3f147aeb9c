import { useQuery } from '@tanstack/react-query'
import { Link, useNavigate, useRouterState } from '@tanstack/react-router'
import { lazy, Suspense, useEffect, useRef, useState } from 'react'
import { leave } from '../api/auth'
import { sealStatus, useSession } from '../api/queries'
import { Button, Icon, Mark, Menu } from '../kit'
import { mayLeave } from '../kit/leaving'
import { AddressedPage } from './AddressedPage'
import { NamespacePicker } from './NamespacePicker'
import { ReachableNamespace } from './NamespaceScope'
import { nav, useNavEntries } from './nav'
import { OutageBanner } from './OutageBanner'
import { RootOnlyPages } from './RootOnlyPages'
import { Shortcuts } from './Shortcuts'
import { Search } from './search/Search'
import { TrialBanner } from './TrialBanner'
import { setTheme, useTheme } from './theme'
import { useOwnName } from './useOwnName'
import './shell.css'

const Mine = lazy(() => import('./Mine'))

/** What is around every page once someone has signed in. */
export function Shell() {
  const [open, setOpen] = useState(false)
  const path = useRouterState({ select: (s) => s.location.pathname })
  const main = useRef<HTMLElement>(null)
  // biome-ignore lint/correctness/useExhaustiveDependencies: on every other page
  useEffect(() => setOpen(false), [path])
  return (
    <div className="shell">
      {/* biome-ignore lint/a11y/useValidAnchor: it leads to a place on the page, and the router must not follow */}
      <a
        className="skip"
        href="#main"
        onClick={(e) => {
          e.preventDefault()
          main.current?.focus()
        }}
      >
        Skip to content
      </a>
      <header className="top">
        <Button
          look="quiet"
          icon={open ? 'close' : 'menu'}
          aria-label={open ? 'Close the menu' : 'Open the menu'}
          aria-expanded={open}
          className="menu-button"
          onPress={() => setOpen(!open)}
        />
        <Link to="/" className="brand" aria-label="Strongroom">
          <Mark size={26} />
          <span>Strongroom</span>
        </Link>
        <Search />
        <div className="grow" />
        <NamespacePicker />
        <ThemeButton />
        <Account />
      </header>
      {/* biome-ignore lint/a11y/useKeyWithClickEvents: its links are clicked, by keys too */}
      <nav className={open ? 'side open' : 'side'} aria-label="Main" onClick={() => setOpen(false)}>
        <Navigation />
        <ClusterName />
      </nav>
      <main id="main" ref={main} tabIndex={-1}>
        <TrialBanner />
        <OutageBanner />
        <ReachableNamespace>
          <RootOnlyPages>
            <AddressedPage />
          </RootOnlyPages>
        </ReachableNamespace>
      </main>
      <Shortcuts />
    </div>
  )
}

function Navigation() {
  const offered = useNavEntries()
  return nav.map(({ section, entries }) => {
    const shown = entries.filter((e) => offered.includes(e))
    return (
      shown.length > 0 && (
        <div key={section} className="side-section">
          <h2>{section}</h2>
          <ul>
            {shown.map((e) => (
              <li key={e.to}>
                <Link to={e.to} className="side-link" activeProps={{ className: 'active', 'aria-current': 'page' }}>
                  <Icon name={e.icon} />
                  {e.label}
                </Link>
              </li>
            ))}
          </ul>
        </div>
      )
    )
  })
}

function ClusterName() {
  const { data } = useQuery(sealStatus)
  return (
    <p className="side-foot">
      {data?.cluster_name}
      <br />
      {data && `Strongroom ${data.strongroom_version}`}
    </p>
  )
}

function ThemeButton() {
  const theme = useTheme()
  return (
    <Button
      look="quiet"
      icon={theme === 'dark' ? 'sun' : 'moon'}
      aria-label={theme === 'dark' ? 'Use the light theme' : 'Use the dark theme'}
      onPress={() => setTheme(theme === 'dark' ? 'light' : 'dark')}
    />
  )
}

function Account() {
  const state = useSession()
  const [shown, show] = useState(false)
  const navigate = useNavigate()
  const name = useOwnName()
  if (state.kind === 'out') return null
  const { who } = state
  return (
    <>
      <Menu
        label="Your session"
        look="quiet"
        entries={[
          { label: 'Password and second factors', icon: 'key', run: () => void navigate({ to: '/account' }) },
          { label: 'Session details…', icon: 'info', run: () => show(true) },
          { label: 'Sign out', icon: 'out', run: async () => (await mayLeave()) && leave() },
        ]}
      >
        <Icon name="user" />
        <span className="account-name user-name">{name}</span>
      </Menu>
      {shown && state.kind === 'in' && (
        <Suspense>
          <Mine who={who} onClose={() => show(false)} />
        </Suspense>
      )}
    </>
  )
}
