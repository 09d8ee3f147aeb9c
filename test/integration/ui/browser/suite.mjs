// The steps of make test-ui: all that core.mjs does not list.
import * as access from './access.mjs'
import * as account from './account.mjs'
import * as audit from './audit.mjs'
import * as authMethods from './auth-methods.mjs'
import * as backup from './backup.mjs'
import * as cluster from './cluster.mjs'
import * as colleague from './colleague.mjs'
import * as compare from './compare.mjs'
import * as database from './database.mjs'
import * as deleteFolder from './delete-folder.mjs'
import * as displayFormats from './display-formats.mjs'
import * as dotenv from './dotenv.mjs'
import * as emptyCluster from './empty-cluster.mjs'
import * as everyPage from './every-page.mjs'
import * as externalServices from './external-services.mjs'
import * as fieldErrors from './field-errors.mjs'
import * as folderOutcomes from './folder-outcomes.mjs'
import * as formDefaults from './form-defaults.mjs'
import * as generatedForms from './generated-forms.mjs'
import * as gettingStarted from './getting-started.mjs'
import * as health from './health.mjs'
import * as healthCard from './health-card.mjs'
import * as htmlEscaping from './html-escaping.mjs'
import * as keyboard from './keyboard.mjs'
import * as kubernetes from './kubernetes.mjs'
import * as leastPrivilege from './least-privilege.mjs'
import * as links from './links.mjs'
import * as listSummaries from './list-summaries.mjs'
import * as mfa from './mfa.mjs'
import * as nextSteps from './next-steps.mjs'
import * as oidcProvider from './oidc-provider.mjs'
import * as outage from './outage.mjs'
import * as outcomes from './outcomes.mjs'
import * as performance from './performance.mjs'
import * as pki from './pki.mjs'
import * as pkiEngine from './pki-engine.mjs'
import * as pkiRights from './pki-rights.mjs'
import * as policyLists from './policy-lists.mjs'
import * as policySuggestions from './policy-suggestions.mjs'
import * as profile from './profile.mjs'
import * as quotas from './quotas.mjs'
import * as recover from './recover.mjs'
import * as reports from './reports.mjs'
import * as roleKeys from './role-keys.mjs'
import * as rowKeys from './row-keys.mjs'
import * as seals from './seals.mjs'
import * as search from './search.mjs'
import * as searchTasks from './search-tasks.mjs'
import * as secretReaders from './secret-readers.mjs'
import * as secretValues from './secret-values.mjs'
import * as secrets from './secrets.mjs'
import * as setup from './setup.mjs'
import * as setupVariants from './setup-variants.mjs'
import * as shareKey from './share-key.mjs'
import * as shownOnce from './shown-once.mjs'
import * as signin from './signin.mjs'
import * as smallScreen from './small-screen.mjs'
import * as snapshotSchedules from './snapshot-schedules.mjs'
import * as snapshotUnload from './snapshot-unload.mjs'
import * as ssh from './ssh.mjs'
import * as startPage from './start-page.mjs'
import * as totp from './totp.mjs'
import * as unsavedInput from './unsaved-input.mjs'
import * as whoHasAccess from './who-has-access.mjs'
import * as useIt from './use-it.mjs'
import { runSteps } from './steps.mjs'

const setUps = {
  secrets: setup.setUpWithEngine,
  administration: setup.setUpWithEngine,
  everybody: setup.setUpByApi,
  walk: setup.setUpByApi,
}

/** Each part has servers of its own, and runs beside the others. */
const parts = {
  secrets: [
    ['set up with shares for owners of PGP keys', setupVariants.pgpShares],
    ['set up with a seal that needs nobody', setupVariants.autoUnseal],
    ['several seals, with key shares', seals.withShares],
    ['several seals, without key shares', seals.withoutShares],
    ['move to another seal', setupVariants.sealMigration],
    ['take over a volume of Vault', setupVariants.inPlaceImport],
    ['budget of the first page', performance.firstPageBudget],
    ['budget of all pages', performance.pageBudgets],
    ['tune and disable an engine', secrets.tuned],
    ['secrets of a token alone', secrets.own],
    ['metadata', secrets.metadata],
    ['JSON and what it refuses', secrets.json],
    ['a copied value leaves the clipboard', secrets.clipboardIsCleared],
    ['keys of a file', dotenv.utf16File],
    ['a .env file is downloaded and imported', dotenv.roundTrip],
    ['a .env file keeps its backslashes', dotenv.backslashes],
    ['a .env file is read as Compose reads it', dotenv.dialect],
    ['a .env file is pasted as a key', dotenv.pastedAsKey],
    ['links of the other UI', links.vaultUrls],
    ['forms of a new method', authMethods.formsOfNewMethod],
    ['the start page', startPage.checklistAndRecentSecrets],
    ['values and policies to choose from', policySuggestions.passwordAndTokenPolicies],
    ['share once', secrets.share],
    ['a token that expires under an editor', unsavedInput.secretAfterRevocation],
    ['a narrow policy', leastPrivilege.readOnly],
    ['what is typed, in tabs', unsavedInput.tabs],
    ['what is typed, in forms', unsavedInput.forms],
    ['what is typed, on a sealed node', unsavedInput.sealedNode],
    ['20,000 names', performance.largeFolder],
    ['text that looks like HTML', htmlEscaping.inSecrets],
    ['keyboard alone', keyboard.createSecret],
    ['keyboard alone, elsewhere', keyboard.tabsAndDialogs],
    ['an address that leads nowhere', links.notFound],
    ['a node is sealed under a reader', unsavedInput.secretOnSealedNode],
    ['360 pixels', smallScreen.secrets],
    ['search all folders below', search.below],
    ['methods that the server shows', signin.methods],
    ['sign in by a service account', signin.kubernetes],
    ['sign in by LDAP', signin.ldap],
    ['sign in by OIDC', signin.oidc],
    ['sign in by a certificate', signin.certificate],
    ['sign in with a second factor', mfa.secondFactor],
    ['sign in with a passkey', mfa.passkeys],
    ['sign in to another application', mfa.application],
    ['nested namespaces', signin.namespaces],
    ['a token ends by its TTL', signin.ttl],
    ['renewal', signin.renewal],
    ['a clock that is wrong', signin.wrongClock],
    ['nobody is there', signin.idle],
    ['where the token is kept', signin.storage],
    ['profile: no usable token', profile.secureContext],
    ['profile: no usable token outside a secure context', profile.insecureContext],
    ['profile: a token from an earlier release', profile.earlierRelease],
  ],
  administration: [
    ['roles of jwt, oidc and cert', authMethods.jwtAndCertRoles],
    ['what the server has', authMethods.onlySupportedTypes],
    ['password policies', access.passwords],
    ['tokens and leases', access.tokens],
    ['entities and groups', access.identity],
    ['second factors', mfa.administration],
    ['transit', access.transit],
    ['generated forms of an engine', generatedForms.totpEngine],
    ['users of a database', database.day],
    ['a narrow policy, users of a database', database.narrow],
    ['360 pixels, users of a database', database.small],
    ['services: MariaDB users', externalServices.mariadb],
    ['services: Redis users', externalServices.redisUsers],
    ['services: LDAP passwords', externalServices.ldapEngine],
    ['services: Kubernetes tokens', externalServices.kubernetesEngine],
    ['services: GitHub sign-in', externalServices.githubMethod],
    ['certificates', pki.day],
    ['an intermediate, certificates', pki.intermediate],
    ['a narrow policy, certificates', pki.narrow],
    ['no description of the API, certificates', pki.undescribed],
    ['360 pixels, certificates', pki.small],
    ['namespaces', access.namespaces],
    ['a narrow policy, access', access.narrowAccess],
    ['names that look like HTML', access.accessMarkup],
    ['audit log', audit.searchAndHash],
    ['audit log: all nodes', audit.allNodes],
    ['audit log: namespaces and live mode', audit.namespaces],
    ['recorded headers', audit.requestHeaders],
    ['quotas', quotas.rateAndLeaseLimits],
    ['browsers', cluster.corsAndHeaders],
    ['cluster', cluster.nodesAndMetrics],
    ['licences of the parts', cluster.licences],
    ['seal', cluster.seal],
    ['snapshots', cluster.snapshots],
    ['backup: set up a bucket', backup.setUp],
    ['backup: a restored node', backup.restoredNode],
    ['recover a destroyed secret', recover.destroyed],
    ['recover from an uploaded file', recover.uploaded],
    ['recover: in which snapshots a secret changed', snapshotSchedules.changes],
    ['recover: an interrupted search for changes', snapshotSchedules.interruptedScan],
    ['recover: an interrupted folder', snapshotSchedules.interruptedFolder],
    ['backup: badges and field errors', snapshotSchedules.badges],
    ['Kubernetes', kubernetes.consumers],
    ['Kubernetes: workloads and last readers', kubernetes.workloads],
    ['Kubernetes: before a deletion', kubernetes.beforeDeletion],
    ['outcomes: counts of a copy and a deletion', folderOutcomes.counts],
    ['outcomes: undo without access to metadata', folderOutcomes.undoWithoutMetadata],
    ['outcomes: a version that was destroyed meanwhile', outcomes.destroyedMeanwhile],
    ['outcomes: transit', outcomes.transit],
    ['outcomes: an edit clears a check', outcomes.typedChecks],
    ['outcomes: an expired certificate', outcomes.expiredCertificate],
    ['outcomes: nodes under a new leader', outcomes.newLeader],
    ['outcomes: a child token', outcomes.childToken],
    ['outcomes: audit filters and denials', outcomes.auditLog],
    ['outcomes: a parent’s second factor', outcomes.inheritedMethod],
    ['outcomes: deleted and empty values are gaps', outcomes.gaps],
    ['use it: the server address', useIt.serverAddress],
    ['leases with a rule for *', nextSteps.leases],
    ['people: unlock', nextSteps.lockout],
    ['people: the invitation again', nextSteps.invitation],
    ['sign in: the namespace', nextSteps.namespaceAtSignIn],
    ['account: a short password', nextSteps.shortPassword],
    ['move an engine', nextSteps.moveEngine],
    ['move an auth method', nextSteps.moveAuthMethod],
    ['run a schedule now', nextSteps.runSchedule],
    ['restore twice', nextSteps.restoreTwice],
    ['360 pixels, access', access.smallAccess],
    ['360 pixels, operate', smallScreen.operatorPages],
    ['reports: who has access', reports.who],
    ['reports: check any path', reports.anyPath],
    ['reports: what needs attention', reports.attention],
    ['reports: due dates', reports.dueDates],
    ['reports: few rights', reports.fewRights],
    ['reports: in a namespace', reports.inNamespace],
    ['a node is removed', cluster.removeNode],
  ],
  // This cluster starts with no mount and no audit device. Each step creates what it needs.
  everybody: [
    ['first day: every link works', emptyCluster.links],
    ['first day: a database role', emptyCluster.databaseRole],
    ['first day: leases of a disabled engine', emptyCluster.leftLeases],
    ['first day: hints and focus', emptyCluster.hints],
    ['newcomer: from the root token to an application', gettingStarted.firstApplication],
    ['few rights: each by clicking', leastPrivilege.everyRight],
    ['few rights: only writing', leastPrivilege.writeOnly],
    ['account: password', account.password],
    ['account: authenticator app', account.authenticator],
    ['search: from the header', search.header],
    ['search: input stays with its record', search.namesake],
    ['search: tasks and typos', searchTasks.tasksAndTypos],
    ['search: key names', searchTasks.keyNames],
    ['search: without list', searchTasks.withoutList],
    ['search: whole names first', searchTasks.wholeNames],
    ['search: people', searchTasks.people],
    ['search: new secret', searchTasks.newSecret],
    ['first engine: one button', emptyCluster.firstEngine],
    ['first engine: on a phone', emptyCluster.firstEngineOnPhone],
    ['links: namespace and tab', links.shared],
    ['lists: policies and bindings', listSummaries.roles],
    ['lists: people by name', listSummaries.people],
    ['lists: filter all tokens', listSummaries.tokens],
    ['ssh: from an empty engine to a login', ssh.firstLogin],
    ['ssh: import and delete the CA', ssh.importedCa],
    ['ssh: one-time passwords', ssh.passwords],
    ['ssh: few rights', ssh.fewRights],
    ['ssh: in a namespace', ssh.inNamespace],
    ['totp: generate, check and delete a key', totp.generated],
    ['totp: a running code', totp.running],
    ['totp: few rights', totp.fewRights],
    ['oidc: set up an application', oidcProvider.application],
    ['oidc: few rights', oidcProvider.fewRights],
    ['oidc: in a namespace', oidcProvider.inNamespace],
    ['health: traffic, errors and leases', health.traffic],
    ['health: a sealed node', health.sealedNode],
    ['health: a full hour with missing nodes', health.fullHour],
    ['health: permissions', health.permissions],
    ['pki: issuers have names', pkiEngine.issuerNames],
    ['pki: sign a CSR and an intermediate', pkiEngine.signing],
    ['pki: URLs and CRL', pkiEngine.revocation],
    ['pki: tidy', pkiEngine.tidy],
    ['pki: ACME in a namespace', pkiEngine.acme],
    ['pki: what expires soon', pkiEngine.expiring],
    ['pki: forms have their own hints, and fit a phone', pkiEngine.forms],
    ['forms: defaults of PKI', formDefaults.pki],
    ['forms: the TTL limit of PKI', formDefaults.pkiLimit],
    ['forms: defaults of SSH', formDefaults.ssh],
    ['forms: defaults of auth methods', formDefaults.logins],
    ['forms: errors at their fields', fieldErrors.atFields],
    ['forms: secrets shown once, on pages', shownOnce.onPages],
    ['forms: secrets shown once, in dialogs', shownOnce.inDialogs],
    ['forms: secrets shown once, and the next user', shownOnce.nextUser],
    ['forms: renaming an issuer keeps input', shownOnce.renamedIssuer],
    ['pki: one right is enough', pkiRights.inRoot],
    ['pki: one right is enough, in a namespace', pkiRights.inNamespace],
    ['pki: operators with few rights', pkiRights.operators],
    ['verdict: a failed refresh', healthCard.refresh],
    ['verdict: permissions', healthCard.permissions],
    ['verdict: a development server', healthCard.development],
    ['verdict: a trial', healthCard.trial],
    ['verdict: a dead node', healthCard.deadNode], // these two must be last
    ['outage: a dead node, and then no quorum', outage.lostQuorum],
  ],
  // Every page, by following links.
  walk: [
    ['walk: as root', everyPage.asRoot],
    ['walk: as the administrator', everyPage.asAdministrator],
    ['walk: with few rights', everyPage.withFewRights],
    ['walk: in a namespace', everyPage.inNamespace],
    ['names: one person has one name', displayFormats.onePerson],
    ['names: durations and times', displayFormats.durationsAndTimes],
    ['compare: folders', compare.folders],
    ['compare: a gap gets its own value', compare.ownValues],
    ['compare: a password inside a URL', compare.passwordInUrl],
    ['compare: sibling secrets in KV 1', compare.siblingSecrets],
    ['delete a folder: current versions', deleteFolder.currentVersions],
    ['delete a folder: cancel stops it', deleteFolder.cancelled],
    ['delete a folder: Escape stops it', deleteFolder.escaped],
    ['delete a folder: KV 1 in a namespace, after an error', deleteFolder.unversioned],
    ['use it: vault run and envFrom', useIt.runAndEnvFrom],
    ['edit a value in its row', secretValues.editInRow],
    ['row keys: add and remove', rowKeys.addAndRemove],
    ['row keys: without versions', rowKeys.unversioned],
    ['row keys: generate a value', rowKeys.generate],
    ['row keys: replace a hidden CRLF value', rowKeys.lineEndings],
    ['share one key: without versions', shareKey.unversioned],
    ['share one key: the recipient', shareKey.recipient],
    ['share one key: a second link', shareKey.secondLink],
    ['authors and changed keys', secretValues.history],
    ['readers: one row each', secretReaders.oneRowEach],
    ['readers: in a namespace, and incomplete', secretReaders.inNamespace],
    ['audit log: hides only my browsing', secretReaders.hidesBrowsing],
    ['who has access: one row each', whoHasAccess.oneRowEach],
    ['people: access and last sign-in', whoHasAccess.people],
    ['people: a session loses a removed policy', whoHasAccess.openSession],
    ['people: sign-ins in a long audit log', whoHasAccess.longLog],
    ['people: a new rule for a second factor', whoHasAccess.newRule],
    ['policies show their paths and holders', policyLists.pathsAndHolders],
    ['policies are chosen with chips', policyLists.chooseWithChips],
    ['a colleague joins, works and leaves', colleague.joinsAndLeaves],
    ['outage: an open page, and the idle limit', outage.openPage],
    ['outage: a login, a new tab and signing out', outage.loginAndSignOut],
    ['outage: a disabled entity and a deleted namespace are refusals', outage.refusals],
    ['role keys: PKI', roleKeys.pki],
    ['role keys: SSH', roleKeys.ssh],
    ['recover: the UI unloads its own snapshot', snapshotUnload.ownSnapshot],
  ],
}

await runSteps([['set up three nodes by the API', setUps[process.env.PART]]], parts[process.env.PART])
