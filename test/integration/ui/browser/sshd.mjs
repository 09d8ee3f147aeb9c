// A real sshd on loopback, and OpenSSH's client tools.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { check, until } from './lib.mjs'

const run = async (file, args, options) => (await promisify(execFile)(file, args, options)).stdout

export const keygen = (...args) => run('ssh-keygen', args)

/** Generates a key pair at `path`, and returns both halves. */
export async function newKey(path, type = 'ed25519') {
  await keygen('-q', '-t', type, '-N', '', '-f', path)
  return { private: readFileSync(path, 'utf8'), public: readFileSync(`${path}.pub`, 'utf8').trim() }
}

/** Creates the directories of a user and a host: `home`, its `.ssh`, and `etc`, which sshd sees as /etc/ssh. */
export function newMachines() {
  const home = mkdtempSync(join(process.env.HOME, 'ssh-'))
  const [dotSsh, etc] = ['.ssh', 'etc'].map((name) => join(home, name))
  for (const dir of [dotSsh, etc]) mkdirSync(dir, { mode: 0o700 })
  return { home, dotSsh, etc }
}

/**
 * Runs the shell command `setup` and then sshd with the lines `config`, in a mount namespace where /etc/ssh, /etc/pam.d and /run are the
 * test's. `use` gets a function that runs a user's shell command, in which ssh trusts only the line `knownHosts`.
 */
export async function withSshd({ home, etc }, { setup, config, knownHosts }, use) {
  check(process.getuid() === 0, 'this step starts sshd in a mount namespace: run the test as root')
  const port = process.env.SSHD_PORT
  mkdirSync(join(etc, 'pam'))
  writeFileSync(join(etc, 'pam', 'sshd'), 'auth required pam_deny.so\naccount required pam_permit.so\nsession required pam_permit.so\n')
  writeFileSync(join(etc, 'sshd_config'), [`ListenAddress 127.0.0.1:${port}`, 'HostKey /etc/ssh/ssh_host_ed25519_key', 'AuthorizedKeysFile none',
    'AuthenticationMethods publickey', 'UsePAM yes', 'PidFile none', ...config, ''].join('\n'))
  writeFileSync(join(home, 'known_hosts'), `${knownHosts}\n`)
  const script = `mount --bind "$1" /etc/ssh; mount --bind "$1/pam" /etc/pam.d; mount -t tmpfs tmpfs /run; mkdir /run/sshd\n${setup}\nexec /usr/sbin/sshd -D -e`
  const sshd = spawn('setpriv', ['--pdeathsig', 'TERM', 'unshare', '--mount', '--propagation', 'private', 'sh', '-ec', script, 'sh', etc], { stdio: ['ignore', 'ignore', 'pipe'] })
  const exited = once(sshd, 'close')
  let log = ''
  sshd.stderr.on('data', (text) => { log += text })
  const ssh = `ssh() { command ssh -F none -p ${port} -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none -o StrictHostKeyChecking=yes -o UserKnownHostsFile="$HOME/known_hosts" "$@"; }`
  try {
    await until('sshd listens', () => { check(sshd.exitCode === null, 'sshd exited'); return log.includes('Server listening') })
    await use((command) => run('sh', ['-ec', `${ssh}\n${command}`], { env: { PATH: process.env.PATH, HOME: home } }))
  } catch (e) {
    throw new Error(`${e.message}\nsshd's log: ${log}`)
  } finally {
    sshd.kill()
    await exited
  }
}
