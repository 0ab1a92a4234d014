# The Debian package. deploy/release/build sets the variables.
name: holdfast
arch: ${ARCH}
platform: linux
version: ${VERSION}
section: net
maintainer: Holdfast maintainers <maintainers@holdfast-rollup.invalid>
description: |
  Replicated sequencer state of an order-book rollup.
  It keeps the order book, its zkVM execution and its anchors on L1 the same.
homepage: https://github.com/holdfast-rollup/holdfast
license: Apache-2.0
umask: 0o022
depends: [systemd]
recommends: [ca-certificates]
contents:
  - {src: "${BINARY}", dst: /usr/bin/holdfast, expand: true, file_info: {mode: 0755}}
  - {src: deploy/systemd/holdfast@.service, dst: /usr/lib/systemd/system/holdfast@.service, file_info: {mode: 0644}}
  - {src: deploy/systemd/holdfast-prover.service, dst: /usr/lib/systemd/system/holdfast-prover.service, file_info: {mode: 0644}}
  - {src: deploy/systemd/sysusers.conf, dst: /usr/lib/sysusers.d/holdfast.conf, file_info: {mode: 0644}}
  - {src: deploy/systemd/tmpfiles.conf, dst: /usr/lib/tmpfiles.d/holdfast.conf, file_info: {mode: 0644}}
  - {src: "${PAGES}/", dst: /usr/share/doc/holdfast, expand: true, file_info: {mode: 0644}}
  - {src: deploy/prometheus/rules/holdfast.yml, dst: /usr/share/doc/holdfast/prometheus/holdfast.yml, file_info: {mode: 0644}}
  - {src: LICENSE, dst: /usr/share/doc/holdfast/copyright, file_info: {mode: 0644}}
scripts:
  postinstall: deploy/release/postinstall
