// The steps of make test-ui: all that core.mjs does not list.
import * as access from './access.mjs'
import * as account from './account.mjs'
import * as audit from './audit.mjs'
import * as backup from './backup.mjs'
import * as colleague from './colleague.mjs'
import * as compare from './compare.mjs'
import * as database from './database.mjs'
import * as defaults from './defaults.mjs'
import * as dotenv from './dotenv.mjs'
import * as engines from './engines.mjs'
import * as factors from './factors.mjs'
import * as fieldErrors from './field-errors.mjs'
import * as firstDay from './firstDay.mjs'
import * as founding from './founding.mjs'
import * as hard from './hard.mjs'
import * as health from './health.mjs'
import * as kubernetes from './kubernetes.mjs'
import * as links from './links.mjs'
import * as methods from './methods.mjs'
import * as names from './names.mjs'
import * as newcomer from './newcomer.mjs'
import * as oidcProvider from './oidc-provider.mjs'
import * as operate from './operate.mjs'
import * as ordinary from './ordinary.mjs'
import * as outage from './outage.mjs'
import * as pki from './pki.mjs'
import * as pkiEngine from './pki-engine.mjs'
import * as pkiRights from './pki-rights.mjs'
import * as policyLists from './policy-lists.mjs'
import * as readers from './readers.mjs'
import * as recover from './recover.mjs'
import * as reports from './reports.mjs'
import * as roleKeys from './role-keys.mjs'
import * as scheduled from './scheduled.mjs'
import * as seals from './seals.mjs'
import * as search from './search.mjs'
import * as secrets from './secrets.mjs'
import * as services from './services.mjs'
import * as shownOnce from './shown-once.mjs'
import * as signin from './signin.mjs'
import * as ssh from './ssh.mjs'
import * as start from './start.mjs'
import * as summaries from './summaries.mjs'
import * as tasks from './tasks.mjs'
import * as totp from './totp.mjs'
import * as typed from './typed.mjs'
import * as unload from './unload.mjs'
import * as untouched from './untouched.mjs'
import * as values from './values.mjs'
import * as verdict from './verdict.mjs'
import * as walk from './walk.mjs'
import { runSteps } from './steps.mjs'

const setUps = {
  secrets: start.setUpWithEngine,
  administration: start.setUpWithEngine,
  everybody: start.setUpByApi,
  walk: start.setUpByApi,
}

/** Each part has servers of its own, and runs beside the others. */
const parts = {
  secrets: [
    ['set up with shares for owners of PGP keys', founding.encrypted],
    ['set up with a seal that needs nobody', founding.alone],
    ['several seals, with key shares', seals.withShares],
    ['several seals, without key shares', seals.withoutShares],
    ['move to another seal', founding.moved],
    ['take over a volume of Vault', founding.inPlace],
    ['budget of the first page', start.budget],
    ['budget of all pages', start.pageBudgets],
    ['tune and disable an engine', secrets.tuned],
    ['secrets of a token alone', secrets.own],
    ['metadata', secrets.metadata],
    ['JSON and what it refuses', secrets.json],
    ['a copied value leaves the clipboard', untouched.clipboard],
    ['keys of a file', untouched.pasted],
    ['a .env file is downloaded and imported', dotenv.roundTrip],
    ['a .env file keeps its backslashes', dotenv.backslashes],
    ['a .env file is pasted as a key', dotenv.pastedAsKey],
    ['links of the other UI', untouched.links],
    ['forms of a new method', untouched.described],
    ['the start page', untouched.started],
    ['values and policies to choose from', untouched.offered],
    ['share once', secrets.share],
    ['a token that expires under an editor', hard.expiry],
    ['a narrow policy', hard.narrow],
    ['what is typed, in tabs', typed.tabs],
    ['what is typed, in forms', typed.forms],
    ['what is typed, on a sealed node', typed.sealedNode],
    ['20,000 names', hard.many],
    ['text that looks like HTML', hard.markup],
    ['keyboard alone', hard.keyboard],
    ['keyboard alone, elsewhere', hard.keyboardElsewhere],
    ['an address that leads nowhere', hard.nowhere],
    ['a node is sealed under a reader', hard.sealed],
    ['360 pixels', hard.small],
    ['search all folders below', search.below],
    ['methods that the server shows', signin.methods],
    ['sign in by a service account', signin.kubernetes],
    ['sign in by LDAP', signin.ldap],
    ['sign in by OIDC', signin.oidc],
    ['sign in by a certificate', signin.certificate],
    ['sign in with a second factor', factors.secondFactor],
    ['sign in with a passkey', factors.passkeys],
    ['sign in to another application', factors.application],
    ['nested namespaces', signin.namespaces],
    ['a token ends by its TTL', signin.ttl],
    ['renewal', signin.renewal],
    ['a clock that is wrong', signin.wrongClock],
    ['nobody is there', signin.idle],
    ['where the token is kept', signin.storage],
    ['the token on the disk', signin.disk],
  ],
  administration: [
    ['roles of jwt, oidc and cert', methods.foreign],
    ['what the server has', methods.offered],
    ['password policies', access.passwords],
    ['tokens and leases', access.tokens],
    ['entities and groups', access.identity],
    ['second factors', factors.administration],
    ['transit', access.transit],
    ['generated forms of an engine', engines.described],
    ['users of a database', database.day],
    ['a narrow policy, users of a database', database.narrow],
    ['360 pixels, users of a database', database.small],
    ['services: MariaDB users', services.mariadb],
    ['services: Redis users', services.redisUsers],
    ['services: LDAP passwords', services.ldapEngine],
    ['services: Kubernetes tokens', services.kubernetesEngine],
    ['services: GitHub sign-in', services.githubMethod],
    ['certificates', pki.day],
    ['an intermediate, certificates', pki.intermediate],
    ['a narrow policy, certificates', pki.narrow],
    ['no description of the API, certificates', pki.undescribed],
    ['360 pixels, certificates', pki.small],
    ['namespaces', access.namespaces],
    ['a narrow policy, access', access.narrowAccess],
    ['names that look like HTML', access.accessMarkup],
    ['audit log', operate.audit],
    ['audit log: all nodes', audit.allNodes],
    ['audit log: namespaces and live mode', audit.namespaces],
    ['recorded headers', operate.headers],
    ['quotas', operate.quotas],
    ['browsers', operate.browsers],
    ['cluster', operate.cluster],
    ['licences of the parts', operate.licences],
    ['seal', operate.seal],
    ['snapshots', operate.snapshots],
    ['backup: set up a bucket', backup.setUp],
    ['backup: a restored node', backup.restoredNode],
    ['recover a destroyed secret', recover.destroyed],
    ['recover from an uploaded file', recover.uploaded],
    ['recover: in which snapshots a secret changed', scheduled.changes],
    ['recover: an interrupted search for changes', scheduled.interruptedScan],
    ['recover: an interrupted folder', scheduled.interruptedFolder],
    ['backup: badges and field errors', scheduled.badges],
    ['Kubernetes', kubernetes.consumers],
    ['360 pixels, access', access.smallAccess],
    ['360 pixels, operate', operate.smallOperate],
    ['reports: who has access', reports.who],
    ['reports: check any path', reports.anyPath],
    ['reports: what needs attention', reports.attention],
    ['reports: due dates', reports.dueDates],
    ['reports: few rights', reports.fewRights],
    ['reports: in a namespace', reports.inNamespace],
    ['a node is removed', operate.removal],
  ],
  // This cluster starts with no mount and no audit device. Each step creates what it needs.
  everybody: [
    ['first day: every link works', firstDay.links],
    ['first day: a database role', firstDay.databaseRole],
    ['first day: leases of a disabled engine', firstDay.leftLeases],
    ['first day: hints and focus', firstDay.hints],
    ['newcomer: from the root token to an application', newcomer.firstApplication],
    ['few rights: each by clicking', ordinary.everyRight],
    ['few rights: only writing', ordinary.writeOnly],
    ['account: password', account.password],
    ['account: authenticator app', account.authenticator],
    ['search: from the header', search.header],
    ['search: input stays with its record', search.namesake],
    ['search: tasks and typos', tasks.tasksAndTypos],
    ['links: namespace and tab', links.shared],
    ['lists: policies and bindings', summaries.roles],
    ['lists: people by name', summaries.people],
    ['lists: filter all tokens', summaries.tokens],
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
    ['forms: defaults of PKI', defaults.pki],
    ['forms: the TTL limit of PKI', defaults.pkiLimit],
    ['forms: defaults of SSH', defaults.ssh],
    ['forms: defaults of auth methods', defaults.logins],
    ['forms: errors at their fields', fieldErrors.atFields],
    ['forms: secrets shown once, on pages', shownOnce.onPages],
    ['forms: secrets shown once, in dialogs', shownOnce.inDialogs],
    ['forms: secrets shown once, and the next user', shownOnce.nextUser],
    ['forms: renaming an issuer keeps input', shownOnce.renamedIssuer],
    ['pki: one right is enough', pkiRights.inRoot],
    ['pki: one right is enough, in a namespace', pkiRights.inNamespace],
    ['pki: operators with few rights', pkiRights.operators],
    ['verdict: a failed refresh', verdict.refresh],
    ['verdict: permissions', verdict.permissions],
    ['verdict: a development server', verdict.development],
    ['verdict: a trial', verdict.trial],
    ['verdict: a dead node', verdict.deadNode], // these two must be last
    ['outage: a dead node, and then no quorum', outage.lostQuorum],
  ],
  // Every page, by following links.
  walk: [
    ['walk: as root', walk.asRoot],
    ['walk: with few rights', walk.withFewRights],
    ['walk: in a namespace', walk.inNamespace],
    ['names: one person has one name', names.onePerson],
    ['names: durations and times', names.durationsAndTimes],
    ['compare: folders', compare.folders],
    ['compare: sibling secrets in KV 1', compare.siblingSecrets],
    ['edit a value in its row', values.editInRow],
    ['authors and changed keys', values.history],
    ['readers: one row each', readers.oneRowEach],
    ['readers: in a namespace, and incomplete', readers.inNamespace],
    ['audit log: hides only my browsing', readers.hidesBrowsing],
    ['policies show their paths and holders', policyLists.pathsAndHolders],
    ['policies are chosen with chips', policyLists.chooseWithChips],
    ['a colleague joins, works and leaves', colleague.joinsAndLeaves],
    ['outage: an open page, and the idle limit', outage.openPage],
    ['outage: a login, a new tab and signing out', outage.loginAndSignOut],
    ['outage: a disabled entity and a deleted namespace are refusals', outage.refusals],
    ['role keys: PKI', roleKeys.pki],
    ['role keys: SSH', roleKeys.ssh],
    ['recover: the UI unloads its own snapshot', unload.ownSnapshot],
  ],
}

await runSteps([['set up three nodes by the API', setUps[process.env.PART]]], parts[process.env.PART])
