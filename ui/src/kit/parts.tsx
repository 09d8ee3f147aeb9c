import './parts.css'
import { Link, type LinkProps } from '@tanstack/react-router'
import { Activity, type FormEvent, type ReactNode, useEffect, useRef, useState } from 'react'
import { Tabs as AriaTabs, Tab, TabList, TabPanel } from 'react-aria-components'
import { isForbidden } from '../api/errors'
import { Button, CopyButton, Icon, Loading, Problem } from '.'
import { confirmPadding } from './confirmPadding'
import { focusField, formFields, newPasswords, validate } from './formFields'
import { type Guard, useGuard } from './guard'
import { Unsaved } from './leaving'
import { Name } from './Name'
import { useAct } from './useAct'
import { useLinkedTab } from './useLinkedTab'
import { type FieldError, Wrong, wrongField } from './wrong'

/** The way back up, above a page's heading. */
export function Trail({ steps }: { steps: { label: string; link: LinkProps }[] }) {
  return (
    <nav className="crumbs" aria-label="Where this is">
      <ol>
        {steps.map((s, i) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: it has no other name, and stays in its place
          <li key={i}>
            {i > 0 && <Icon name="right" size={12} />}
            <Link {...s.link}>
              <Name>{s.label}</Name>
            </Link>
          </li>
        ))}
      </ol>
    </nav>
  )
}

/** What is known of a thing: a name and a value each. Without a value a line is left out. */
export function Facts({ of }: { of: [name: string, value: ReactNode][] }) {
  return (
    <dl className="facts">
      {of
        .filter(([, v]) => v !== undefined && v !== null && v !== false && v !== '')
        .flatMap(([name, value]) => [<dt key={name}>{name}</dt>, <dd key={`${name} `}>{value}</dd>])}
    </dl>
  )
}

/** A part of a page with a heading; `children` are padded unless `flush`. */
export function Card({
  title,
  actions,
  children,
  flush,
  about,
}: {
  title: ReactNode
  actions?: ReactNode
  children: ReactNode
  flush?: boolean
  about?: ReactNode
}) {
  return (
    <section className="card">
      <div className="card-head">
        <h2>{title}</h2>
        {actions && <div className="row">{actions}</div>}
      </div>
      {flush ? (
        children
      ) : (
        <div className="card-body">
          {about && <p className="muted">{about}</p>}
          {children}
        </div>
      )}
    </section>
  )
}

export interface TabOf {
  id: string
  label: string
  show: () => ReactNode
}

/**
 * Tabs whose selection is in the URL, as `param`. `at` overrides it. Without a selection, the first tab shows, even if it appears late.
 * A visited tab stays mounted with its input, but sends no requests while it is hidden.
 */
export function Tabs({ label, tabs, at, param }: { label: string; tabs: (TabOf | false | undefined)[]; at?: string; param?: string }) {
  const have = tabs.filter((t): t is TabOf => !!t)
  const [linked, select] = useLinkedTab(param)
  const seen = useRef(new Set<string>())
  const chosen = at ?? linked
  const shown = have.find((t) => t.id === chosen) ?? have[0]
  if (!shown) return null
  seen.current.add(shown.id)
  const choose = (id: string) => {
    if (id !== chosen) select(id) // also the one that is shown: otherwise a tab that comes later takes its place
  }
  return (
    <AriaTabs className="tabs" selectedKey={shown.id} onSelectionChange={(k) => choose(String(k))}>
      <TabList aria-label={label}>
        {have.map((t) => (
          <Tab key={t.id} id={t.id}>
            {t.label}
          </Tab>
        ))}
      </TabList>
      {have
        .filter((t) => seen.current.has(t.id))
        .map((t) => (
          <TabPanel key={t.id} id={t.id} shouldForceMount>
            <Activity mode={t === shown ? 'visible' : 'hidden'}>{t.show()}</Activity>
          </TabPanel>
        ))}
    </AriaTabs>
  )
}

/**
 * What a query answers; until it has, that it loads, or why it cannot. A later failure stands above what is there and takes nothing away
 * that was typed into it: whoever may not see it any more, signed in again as another, does not see it, and whoever may finds it as it was.
 */
export function Loaded<T>({
  of: { data, error, refetch },
  children,
}: {
  of: { data: T | undefined; error: unknown; refetch: () => unknown }
  children: (data: T) => ReactNode
}) {
  const problem = error ? <Problem error={error} retry={() => void refetch()} /> : null
  if (data === undefined) return problem ?? <Loading />
  return (
    <>
      {problem}
      <Activity mode={isForbidden(error) ? 'hidden' : 'visible'}>{children(data)}</Activity>
    </>
  )
}

export { Unsaved }

/**
 * A form with its submit button. An error appears at the input whose `field` caused it, or else below the inputs.
 * `onSubmit` gets its permits from the guard. While `unsaved`, leaving the page asks first.
 */
export function ActForm({
  action,
  onSubmit,
  children,
  disabled,
  label,
  cancel,
  unsaved = false,
  look = 'primary',
}: {
  action: string
  onSubmit: (guard: Guard) => Promise<unknown>
  children: ReactNode
  disabled?: boolean
  label?: string
  cancel?: () => void
  unsaved?: boolean
  look?: 'primary' | 'danger'
}) {
  const act = useAct()
  const [guard, dialog] = useGuard()
  const [wrong, setWrong] = useState<FieldError>()
  const form = useRef<HTMLFormElement>(null)
  useEffect(() => {
    // In a long form, the error may be far from where the user submitted it.
    if (act.problem !== undefined) form.current?.querySelector('[role="alert"]')?.scrollIntoView({ block: 'nearest' })
  }, [act.problem])
  const submit = (e: FormEvent<HTMLFormElement>) => {
    e.preventDefault()
    const element = e.currentTarget
    setWrong(undefined)
    void act.run(async () => {
      try {
        validate(element)
        await confirmPadding(guard, newPasswords(element))
        await onSubmit(guard)
      } catch (error) {
        const found = wrongField(error, formFields(element))
        setWrong(found)
        if (found) focusField(element, found.field)
        throw error
      }
    })
  }
  // An error is about the input that was submitted.
  const clearError = () => {
    act.forget()
    setWrong(undefined)
  }
  return (
    <form ref={form} className="form-grid" onSubmit={submit} onChange={clearError} aria-label={label ?? action} noValidate>
      <Wrong value={wrong}>{children}</Wrong>
      {act.problem !== undefined && !wrong && <Problem error={act.problem} />}
      <div className="row">
        <Button type="submit" look={look} busy={act.busy && !dialog} isDisabled={disabled}>
          {action}
        </Button>
        {cancel && <Button onPress={cancel}>Cancel</Button>}
      </div>
      {dialog}
      <Unsaved when={unsaved} />
    </form>
  )
}

/** Text to copy and use elsewhere. */
export function Snippet({ title, text, plain }: { title: string; text: string; plain?: boolean }) {
  return (
    <div className="code-box">
      {!plain && <h3>{title}</h3>}
      <pre tabIndex={0} role="group" aria-label={title}>
        {text}
      </pre>
      <CopyButton text={text} what={title} />
    </div>
  )
}

export { seconds } from './durations'

const sizes = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
/** Bytes, as people say them. */
export function bytes(n: number) {
  const i = n < 1 ? 0 : Math.min(Math.floor(Math.log2(n) / 10), sizes.length - 1)
  return `${(n / 1024 ** i).toFixed(i === 0 || n / 1024 ** i >= 100 ? 0 : 1)} ${sizes[i]}`
}
