// The steps that every CI run includes: the walkthrough, and the guards against overwriting, deleting and wrong grants.
import * as access from './access.mjs'
import * as compare from './compare.mjs'
import * as destroy from './destroy.mjs'
import * as edits from './edits.mjs'
import * as exactNames from './exact-names.mjs'
import * as grant from './grant.mjs'
import * as hard from './hard.mjs'
import * as lists from './lists.mjs'
import * as methods from './methods.mjs'
import * as newcomer from './newcomer.mjs'
import * as overwrite from './overwrite.mjs'
import * as people from './people.mjs'
import * as pkiRights from './pki-rights.mjs'
import * as promises from './promises.mjs'
import * as reports from './reports.mjs'
import * as search from './search.mjs'
import * as secrets from './secrets.mjs'
import * as stale from './stale.mjs'
import * as start from './start.mjs'
import * as untouched from './untouched.mjs'
import * as values from './values.mjs'
import { runSteps } from './steps.mjs'

const setUps = {
  walkthrough: [
    ['set up and unseal three nodes', start.setUp],
    ['enable an engine', secrets.enable],
  ],
  guards: [['set up one node by the API', start.setUpByApi]],
}

/** Each part has servers of its own, and runs beside the other. */
const parts = {
  walkthrough: [
    ['write, read, rotate a secret', secrets.rotate],
    ['versions', secrets.versions],
    ['policies', access.policies],
    ['auth methods and roles', methods.methods],
    ['manifest', secrets.manifest],

    ['two editors', hard.twoEditors],
    ['two editors, version 1', search.plainEditors],
    ['numbers and names stay', untouched.exact],
    ['a path that is taken', untouched.taken],
    ['copy and move', untouched.moved],
    ['move a folder', untouched.folder],
    ['deleting the current version asks first', destroy.currentVersion],
    ['every generated delete asks first', destroy.generatedDeletes],
    ['deleting the SSH CA asks first', destroy.sshCA],
    ['replacing a TOTP key asks first', destroy.totpKey],
    ['no form overwrites a name that is taken', overwrite.everyForm],
    ['no overwrite by a token that may not read', overwrite.narrowTokens],
    ['no overwrite of policies and KV 1 secrets', overwrite.unlisted],
    ['no overwrite of an alias', overwrite.alias],
    ['saving changes only the edited field', edits.everyForm],
    ['saving keeps a secret that cannot be read', edits.unreadableSecret],
  ],
  // This node starts with no mount. Each step creates what it needs.
  guards: [
    ['give access: a folder', grant.folder],
    ['give access: other rules and writers', grant.guards],
    ['give access: with few rights, in a namespace', grant.fewRights],
    ['list on a data path', grant.listing],
    ['reports: preview a policy', reports.preview],
    ['newcomer: no lockout', newcomer.noLockout],
    ['newcomer: no wider access', newcomer.noWiderAccess],
    ['people: add, reset and remove', people.lifecycle],
    ['people: guards', people.guards],
    ['people: a reset before the rights have loaded', people.lateRights],
    ['promises: an editor', promises.editor],
    ['promises: share once', promises.share],
    ['promises: reset, block and remove a person', promises.person],
    ['promises: revocations', promises.revocations],
    ['promises: deleted keys and versions', promises.copies],
    ['promises: a copy at the version limit', promises.versionLimit],
    ['promises: CRLs', promises.crls],
    ['promises: an LDAP user', promises.ldapUser],
    ['lists: details and selection', lists.selection],
    ['compare: few rights and concurrent changes', compare.guards],
    ['a row keeps its input', values.keepInput],
    ['a replaced version is not deleted', values.replacedVersion],
    ['edit a row without versions', values.editUnversioned],
    ['pki: transit confirms what cannot be undone', pkiRights.transitSettings],
    ['stale page: changed keys', stale.history],
    ['stale page: share once', stale.share],
    ['stale page: share once in KV 1', stale.shareUnversioned],
    ['stale page: recover', stale.recovery],
    ['stale page: give access', stale.grant],
    ['stale page: reset a person', stale.reset],
    ['stale page: remove a person', stale.removal],
    ['restoring a version at the version limit', stale.versionLimit],
    ['exact names: open and delete', exactNames.secrets],
    ['exact names: grant, search and copy', exactNames.actions],
    ['exact names: other records', exactNames.records],
    ['exact names: people', exactNames.people],
  ],
}

await runSteps(setUps[process.env.PART], parts[process.env.PART])
