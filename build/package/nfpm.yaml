# The server as a package for Debian, Red Hat and Alpine. packages.go sets the variables; nfpm.goreleaser.com lists the fields.
name: strongroom
arch: ${ARCH}
version: ${VERSION}
prerelease: ${PRERELEASE}
maintainer: The Strongroom authors <strongroom@localhost>
section: admin
priority: optional
license: MPL-2.0
homepage: https://github.com/strongroom/strongroom
description: |
  Secrets server compatible with Vault's HTTP API and command line.
  It encrypts its data and replicates it with Raft.
overrides:
  deb:
    depends: [openssl, passwd]
  rpm:
    depends: [openssl, shadow-utils]
  apk:
    depends: [openssl]
deb:
  compression: gzip:6 # the default, 9, takes three times as long and saves 0.2 %
rpm:
  buildhost: strongroom
  compression: gzip:6
scripts:
  postinstall: build/package/postinstall
  preremove: build/package/preremove
  postremove: build/package/postremove
apk:
  scripts:
    postupgrade: build/package/postinstall
contents:
  - src: ${FILES}/strongroom
    dst: /usr/bin/strongroom
    expand: true
    file_info: { mode: 0755 }
  - src: ${FILES}/LICENSE
    dst: /usr/share/doc/strongroom/copyright
    expand: true
    file_info: { mode: 0644 }
  - src: ${FILES}/THIRD-PARTY
    dst: /usr/share/doc/strongroom/THIRD-PARTY
    expand: true
    file_info: { mode: 0644 }
  - src: build/package/strongroom.service
    dst: /usr/lib/systemd/system/strongroom.service
    packager: deb
    file_info: { mode: 0644 }
  - src: build/package/strongroom.service
    dst: /usr/lib/systemd/system/strongroom.service
    packager: rpm
    file_info: { mode: 0644 }
  - src: build/package/strongroom.openrc
    dst: /etc/init.d/strongroom
    packager: apk
    file_info: { mode: 0755 }
  - src: build/package/completion/strongroom.bash
    dst: /usr/share/bash-completion/completions/strongroom
    file_info: { mode: 0644 }
  - src: strongroom
    dst: /usr/share/bash-completion/completions/vault
    type: symlink
  - src: build/package/completion/_strongroom
    dst: /usr/share/zsh/vendor-completions/_strongroom
    packager: deb
    file_info: { mode: 0644 }
  - src: build/package/completion/_strongroom
    dst: /usr/share/zsh/site-functions/_strongroom
    packager: rpm
    file_info: { mode: 0644 }
  - src: build/package/completion/_strongroom
    dst: /usr/share/zsh/site-functions/_strongroom
    packager: apk
    file_info: { mode: 0644 }
  - src: build/package/completion/strongroom.fish
    dst: /usr/share/fish/vendor_completions.d/strongroom.fish
    file_info: { mode: 0644 }
  - src: strongroom.fish
    dst: /usr/share/fish/vendor_completions.d/vault.fish
    type: symlink
  - src: build/package/strongroom.hcl
    dst: /etc/strongroom/strongroom.hcl
    type: config|noreplace
    file_info: { mode: 0644 }
