import { expect, test } from 'vitest'
import { destination, downloadCa } from './commands'
import { parseCertificate, publicKeyOf } from './keys'

// The browser tests cover the other key types.
// ssh-keygen -s ca -I laptop -n ada,zoë -V 20300101Z:20300102Z -O clear -O permit-pty -O force-command=uptime KEY.pub
const ofSecurityKeys = {
  id_ed25519_sk:
    'sk-ssh-ed25519-cert-v01@openssh.com AAAAI3NrLXNzaC1lZDI1NTE5LWNlcnQtdjAxQG9wZW5zc2guY29tAAAAIIuMQ8ibXMk3cENO1At2RHUttCI2JqFI1ckK1aFYGCjfAAAAIGomCTeHN1ONQ1RaRKvWYdord2mgUN1PdB2tDiDMPvZIAAAABHNzaDoAAAAAAAAAAAAAAAEAAAAGbGFwdG9wAAAADwAAAANhZGEAAAAEem/DqwAAAABw29iAAAAAAHDdKgAAAAAfAAAADWZvcmNlLWNvbW1hbmQAAAAKAAAABnVwdGltZQAAABIAAAAKcGVybWl0LXB0eQAAAAAAAAAAAAAAMwAAAAtzc2gtZWQyNTUxOQAAACBqJgk3hzdTjUNUWkSr1mHaK3dpoFDdT3QdrQ4gzD72SAAAAFMAAAALc3NoLWVkMjU1MTkAAABApjTcck69NCD5gbiLFMLZA/P3xDHo+3Z3eu8AA5q2jahJCEPheWb/zkAgWO7KSjo+H4dRZkHkQZGDwbP/8FFnCw==',
  id_ecdsa_sk:
    'sk-ecdsa-sha2-nistp256-cert-v01@openssh.com AAAAK3NrLWVjZHNhLXNoYTItbmlzdHAyNTYtY2VydC12MDFAb3BlbnNzaC5jb20AAAAg1AvHpcpfu9vXHlog/dv5/iqKpqwbVOZkksSJYoryEkMAAAAIbmlzdHAyNTYAAABBBCyhkVij2SMQmjmifB4Nqwn7YRW1nuz5gva57H1ZxDan3T7S3ouSewgAbTo8E1YO958bjyXHKBY62FAJ+R6OZs8AAAAEc3NoOgAAAAAAAAAAAAAAAQAAAAZsYXB0b3AAAAAPAAAAA2FkYQAAAAR6b8OrAAAAAHDb2IAAAAAAcN0qAAAAAB8AAAANZm9yY2UtY29tbWFuZAAAAAoAAAAGdXB0aW1lAAAAEgAAAApwZXJtaXQtcHR5AAAAAAAAAAAAAAAzAAAAC3NzaC1lZDI1NTE5AAAAIGomCTeHN1ONQ1RaRKvWYdord2mgUN1PdB2tDiDMPvZIAAAAUwAAAAtzc2gtZWQyNTUxOQAAAECgZg0v/y1SDGYsSRfVRQS75l3DvSbG2UqZX7YoE4hHgQXw1zoULIVUbmZ15yUWYu6k8Tw1COMKSF+g5NyMabYJ',
}

test.each(Object.entries(ofSecurityKeys))('parses the certificate of %s', (usualFile, line) => {
  expect(parseCertificate(line)).toEqual({
    forHost: false,
    keyId: 'laptop',
    principals: ['ada', 'zoë'],
    expires: Date.UTC(2030, 0, 2),
    extensions: ['permit-pty'],
    usualFile,
  })
})

test('accepts only one public key, and drops its comment', () => {
  expect(publicKeyOf(' ssh-ed25519 AAAAC3Nz ada at home\r\n')).toBe('ssh-ed25519 AAAAC3Nz')
  for (const text of ['', 'AAAAC3Nz', 'password AAAAC3Nz', 'ssh-ed25519 AAAAC3Nz\nmore']) expect(publicKeyOf(text)).toBeUndefined()
})

test('names cannot become shell code or options', () => {
  expect(destination('$(id)', 'a b')).toBe("'$(id)@a b'")
  expect(destination('-v', 'host')).toBe('-- -v@host')
  expect(downloadCa('https://vault', 'a/b', "it's #1/")).toBe(
    `curl -fsS -o /etc/ssh/trusted-user-ca-keys.pem 'https://vault/v1/a/b/it'\\''s%20%231/public_key'`,
  )
})
