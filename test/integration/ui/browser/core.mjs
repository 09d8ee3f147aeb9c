// The steps that every CI run includes: the walkthrough, and the guards against overwriting, deleting and wrong grants.
import * as access from './access.mjs'
import * as authMethods from './auth-methods.mjs'
import * as compare from './compare.mjs'
import * as concurrentEdits from './concurrent-edits.mjs'
import * as confirmations from './confirmations.mjs'
import * as copyMove from './copy-move.mjs'
import * as deleteFolder from './delete-folder.mjs'
import * as dialogClaims from './dialog-claims.mjs'
import * as editForms from './edit-forms.mjs'
import * as exactNames from './exact-names.mjs'
import * as folderList from './folder-list.mjs'
import * as folderOutcomes from './folder-outcomes.mjs'
import * as gettingStarted from './getting-started.mjs'
import * as grant from './grant.mjs'
import * as invisibleInput from './invisible-input.mjs'
import * as overwrite from './overwrite.mjs'
import * as people from './people.mjs'
import * as pkiRights from './pki-rights.mjs'
import * as reopened from './reopened.mjs'
import * as reports from './reports.mjs'
import * as rowKeys from './row-keys.mjs'
import * as secretValues from './secret-values.mjs'
import * as secrets from './secrets.mjs'
import * as setup from './setup.mjs'
import * as shareKey from './share-key.mjs'
import * as stalePages from './stale-pages.mjs'
import { runSteps } from './steps.mjs'

const setUps = {
  walkthrough: [
    ['set up and unseal three nodes', setup.setUp],
    ['enable an engine', secrets.enable],
  ],
  guards: [['set up one node by the API', setup.setUpByApi]],
}

/** Each part has servers of its own, and runs beside the other. */
const parts = {
  walkthrough: [
    ['write, read, rotate a secret', secrets.rotate],
    ['versions', secrets.versions],
    ['policies', access.policies],
    ['auth methods and roles', authMethods.enableAndConfigure],
    ['manifest', secrets.manifest],

    ['two editors', concurrentEdits.versioned],
    ['two editors, version 1', concurrentEdits.unversioned],
    ['numbers and names stay', secretValues.exactNumbersAndKeys],
    ['a path that is taken', overwrite.secretPath],
    ['copy and move', copyMove.secret],
    ['move a folder', copyMove.folder],
    ['deleting the current version asks first', confirmations.currentVersion],
    ['every generated delete asks first', confirmations.generatedDeletes],
    ['deleting the SSH CA asks first', confirmations.sshCA],
    ['replacing a TOTP key asks first', confirmations.totpKey],
    ['no form overwrites a name that is taken', overwrite.everyForm],
    ['no overwrite by a token that may not read', overwrite.narrowTokens],
    ['no overwrite of policies and KV 1 secrets', overwrite.unlisted],
    ['no overwrite of an alias', overwrite.alias],
    ['saving keeps what changed while the form was open', editForms.whileOpen],
    ['saving keeps a secret that cannot be read', editForms.unreadableSecret],
    ['reopened: every form', reopened.everyForm],
    ['reopened: dialogs', reopened.dialogs],
  ],
  // This node starts with no mount. Each step creates what it needs.
  guards: [
    ['give access: a folder', grant.folder],
    ['give access: other rules and writers', grant.guards],
    ['give access: with few rights, in a namespace', grant.fewRights],
    ['list on a data path', grant.listing],
    ['reports: preview a policy', reports.preview],
    ['newcomer: no lockout', gettingStarted.noLockout],
    ['newcomer: no wider access', gettingStarted.noWiderAccess],
    ['people: add, reset and remove', people.lifecycle],
    ['people: guards', people.guards],
    ['people: several logins', people.severalLogins],
    ['people: a reset before the rights have loaded', people.lateRights],
    ['promises: an editor', dialogClaims.editor],
    ['promises: share once', dialogClaims.share],
    ['promises: share one key', shareKey.onlyThatKey],
    ['promises: reset, block and remove a person', dialogClaims.person],
    ['promises: revocations', dialogClaims.revocations],
    ['promises: deleted keys and versions', dialogClaims.copies],
    ['promises: a copy at the version limit', dialogClaims.versionLimit],
    ['promises: CRLs', dialogClaims.crls],
    ['promises: an LDAP user', dialogClaims.ldapUser],
    ['lists: details and selection', folderList.selection],
    ['compare: few rights and concurrent changes', compare.guards],
    ['delete a folder: only what was counted', deleteFolder.onlyCounted],
    ['delete a folder: checks again after a new sign-in', deleteFolder.newSignIn],
    ['delete a folder: undo', folderOutcomes.undo],
    ['move a secret with only metadata', folderOutcomes.move],
    ['a row keeps its input', secretValues.keepInput],
    ['row keys: no overwrite', rowKeys.guards],
    ['a replaced version is not deleted', secretValues.replacedVersion],
    ['edit a row without versions', secretValues.editUnversioned],
    ['pki: transit confirms what cannot be undone', pkiRights.transitSettings],
    ['stale page: changed keys', stalePages.history],
    ['stale page: share once', stalePages.share],
    ['stale page: share once in KV 1', stalePages.shareUnversioned],
    ['stale page: recover', stalePages.recovery],
    ['stale page: give access', stalePages.grant],
    ['stale page: reset a person', stalePages.reset],
    ['stale page: remove a person', stalePages.removal],
    ['restoring a version at the version limit', stalePages.versionLimit],
    ['exact names: open and delete', exactNames.secrets],
    ['exact names: grant, search and copy', exactNames.actions],
    ['exact names: other records', exactNames.records],
    ['exact names: people', exactNames.people],
    ['reopened: members of a group', reopened.members],
    ['reopened: the same field', reopened.sameField],
    ['reopened: a lost response', reopened.lostResponse],
    ['reopened: a failed save is taken back', reopened.takenBack],
    ['reopened: her own entity', reopened.ownEntity],
    ['reopened: policies', reopened.policies],
    ['reopened: emptied fields', reopened.emptiedFields],
    ['invisible input: secrets', invisibleInput.secrets],
    ['invisible input: passwords', invisibleInput.passwords],
  ],
}

await runSteps(setUps[process.env.PART], parts[process.env.PART])
