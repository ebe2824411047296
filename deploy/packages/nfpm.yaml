# The content of the .deb and the .rpm. build.sh sets the variables. The scripts create directories, configuration and
# the user, so that an upgrade or a removal never changes them.
name: honua
arch: ${ARCH}
platform: linux
version: ${PACKAGE_VERSION}
version_schema: none
release: "1"
section: net
priority: optional
maintainer: Honua GitOps <honua-gitops@users.noreply.github.com>
homepage: https://github.com/honua-io/honua-gitops
description: |
  Configuration from Git for a cluster of geospatial servers
  Honua GitOps deploys map layers from a Git repository to a Raft cluster,
  and serves them over OGC API Features.
# git is needed for repositories on the same machine, such as that of honua dev.
recommends:
  - ca-certificates
  - git
contents:
  - { src: "${STAGE}/bin/honua", dst: /usr/bin/honua, expand: true, file_info: { mode: 0755 } }
  - { src: "${STAGE}/honua.service", dst: /usr/lib/systemd/system/honua.service, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/completions/honua.bash", dst: /usr/share/bash-completion/completions/honua, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/completions/honua.zsh", dst: /usr/share/zsh/vendor-completions/_honua, packager: deb, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/completions/honua.zsh", dst: /usr/share/zsh/site-functions/_honua, packager: rpm, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/completions/honua.fish", dst: /usr/share/fish/vendor_completions.d/honua.fish, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/man/*.1.gz", dst: /usr/share/man/man1/, expand: true, file_info: { mode: 0644 } }
  - { src: "${STAGE}/honua.spdx.json", dst: /usr/share/doc/honua/honua.spdx.json, expand: true, file_info: { mode: 0644 } }
  - { src: deploy/packages/appsettings.example.json, dst: /usr/share/doc/honua/appsettings.example.json, file_info: { mode: 0644 } }
scripts:
  postinstall: deploy/packages/postinstall.sh
  preremove: deploy/packages/preremove.sh
  postremove: deploy/packages/postremove.sh
# The scripts create the user. Minimal systems lack the programs for that, and each distribution has them in another
# package.
overrides:
  rpm:
    depends: [/usr/sbin/groupadd, /usr/sbin/useradd]
rpm:
  buildhost: localhost
  summary: Configuration from Git for a cluster of geospatial servers
