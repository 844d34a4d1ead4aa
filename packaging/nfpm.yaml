# The .deb and the .rpm. packaging/dist runs nfpm where usr/ is what packaging/install makes.
name: dorisgo
version: ${VERSION}
arch: ${ARCH}
platform: linux
section: database
priority: optional
maintainer: ${MAINTAINER}
license: Apache-2.0
description: |-
  Ingestion database for many small writes
  dorisgo speaks the MySQL protocol and the Stream Load of Apache Doris, and
  merges what many clients write at the same time into a few transactions. One
  static binary runs as a standalone or as the nodes of a cluster.
recommends: [ca-certificates]
umask: 0o022
contents:
  - {src: usr/bin/dorisgo, dst: /usr/bin/dorisgo}
  - {src: usr/lib/systemd/system/*, dst: /usr/lib/systemd/system/}
  - {src: usr/share/doc/dorisgo/conf/*, dst: /etc/dorisgo/, type: config|noreplace}
  - {src: usr/share/doc/dorisgo/*.md.gz, dst: /usr/share/doc/dorisgo/}
  - {src: usr/share/man/man1/*, dst: /usr/share/man/man1/}
  - {src: usr/share/bash-completion/completions/*, dst: /usr/share/bash-completion/completions/}
  - {src: usr/share/fish/vendor_completions.d/*, dst: /usr/share/fish/vendor_completions.d/}
  - {src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/vendor-completions/, packager: deb}
  - {src: usr/share/doc/dorisgo/licenses.txt, dst: /usr/share/doc/dorisgo/copyright, packager: deb}
  - {src: changelog.gz, dst: /usr/share/doc/dorisgo/changelog.gz, packager: deb}
  - {src: packaging/lintian-overrides, dst: /usr/share/lintian/overrides/dorisgo, packager: deb}
  - {src: usr/share/zsh/site-functions/*, dst: /usr/share/zsh/site-functions/, packager: rpm}
  - {dst: /etc/dorisgo, type: dir, packager: rpm}
  - {dst: /usr/share/doc/dorisgo, type: dir, packager: rpm}
  - {dst: /usr/share/doc/dorisgo/upgrading, type: dir, packager: rpm}
  - {src: usr/share/doc/dorisgo/licenses.txt, dst: /usr/share/doc/dorisgo/licenses.txt, type: license, packager: rpm}
scripts:
  postinstall: packaging/scripts/postinstall.sh
  preremove: packaging/scripts/preremove.sh
  postremove: packaging/scripts/postremove.sh
overrides:
  deb: {depends: [passwd]}
  rpm: {depends: [/usr/sbin/useradd]}
rpm:
  buildhost: localhost
