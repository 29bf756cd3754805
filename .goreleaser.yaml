# `make dist` builds a snapshot without the image. The release workflow builds and publishes everything; see RELEASING.md.
version: 2
project_name: brolga

before:
  hooks: [scripts/stage-release.sh]

# scripts/goreleaser.sh passes the version and the commit, because GoReleaser finds neither in a checkout without tags or a
# remote. The files of a development version also get the build time, so that package managers see a later one as an upgrade.
snapshot:
  version_template: >-
    {{ $version := envOrDefault "BROLGA_VERSION" (print .Version "-dev") -}}
    {{ $version }}{{ if contains $version "-dev" }}.{{ time "20060102150405" }}{{ end }}

builds:
  - &build
    id: linux
    goos: [linux]
    goarch: [amd64, arm64]
    main: ./cmd/brolga
    binary: bin/brolga
    flags: [-buildvcs=false] # scripts/goreleaser.sh adds the settings of scripts/go-env.sh
    ldflags:
      - -s -w
      - -X github.com/brolga-io/brolga/internal/base/version.linkedVersion={{ envOrDefault "BROLGA_VERSION" .Version }}
      - -X github.com/brolga-io/brolga/internal/base/version.linkedCommit={{ envOrDefault "BROLGA_COMMIT" (replace .FullCommit "none" "") }}
    hooks:
      post: # the Python wheel, the npm package and the jar
        - cmd: bin/release/testbroker -binary "{{ .Path }}" -version {{ .Version }} -out dist
  - <<: *build
    id: darwin
    goos: [darwin]

archives:
  - id: linux
    ids: [linux]
    wrap_in_directory: true
    builds_info: &root { owner: root, group: root }
    files:
      - &license { src: LICENSE, info: *root }
      - &readme { src: README.md, info: *root }
      - &changelog { src: CHANGELOG.md, info: *root }
      - &third_party { src: bin/release/THIRD_PARTY_LICENSES, strip_parent: true, info: *root }
      - &tools { src: bin/release/bin/kafka-*, dst: bin, info: *root }
      - &completions { src: bin/release/completions, dst: completions, info: *root }
      # With these files, `docker compose up` builds the image from the archive's binary.
      - { src: docker-compose*.yml, info: *root }
      - { src: Dockerfile.binary, dst: Dockerfile, info: *root }
      - { src: deploy/image/install.sh, info: *root }
      - { src: deploy/package/*.service, info: *root }
      - { src: deploy/package/*.properties, info: *root }
      - { src: deploy/package/console.env, info: *root }
  - id: darwin
    ids: [darwin]
    wrap_in_directory: true
    builds_info: *root
    files: [*license, *readme, *changelog, *third_party, *tools, *completions]

nfpms:
  - ids: [linux]
    formats: [deb, rpm]
    description: |-
      Kafka-compatible broker with a web console
      brolga implements the Apache Kafka protocol. One static binary contains the
      broker, a web console and the kafka-* command-line tools.
    homepage: https://github.com/brolga-io/brolga
    maintainer: The brolga authors <brolga-io@users.noreply.github.com>
    license: Apache-2.0
    section: net
    bindir: /usr # the binary's name includes bin/
    umask: 0o022
    scripts:
      preinstall: deploy/package/preinstall.sh
      postinstall: deploy/package/postinstall.sh
      preremove: deploy/package/preremove.sh
      postremove: deploy/package/postremove.sh
    recommends: [ca-certificates, logrotate]
    deb:
      predepends: [passwd]
    overrides:
      rpm:
        dependencies: [/usr/sbin/useradd]
    contents:
      - { src: bin/release/bin/kafka-*, dst: /usr/bin/ }
      - { dst: /etc/brolga, type: dir, file_info: { mode: 0o755 } }
      - src: deploy/package/server.properties
        dst: /etc/brolga/server.properties
        type: config|noreplace
        file_info: { mode: 0o640, owner: root, group: brolga } # it may contain passwords
      - src: deploy/package/console.env
        dst: /etc/brolga/console.env
        type: config|noreplace
        file_info: { mode: 0o640, owner: root, group: brolga-console }
      - src: deploy/package/schema-registry.properties
        dst: /etc/brolga/schema-registry.properties
        type: config|noreplace
        file_info: { mode: 0o640, owner: root, group: brolga-schema-registry }
      - src: deploy/package/logrotate.conf
        dst: /etc/logrotate.d/brolga
        type: config|noreplace
        file_info: { mode: 0o644 }
      - src: deploy/package/http-proxy.properties
        dst: /etc/brolga/http-proxy.properties
        type: config|noreplace
        file_info: { mode: 0o640, owner: root, group: brolga-http-proxy }
      - src: deploy/package/table-writer.properties
        dst: /etc/brolga/table-writer.properties
        type: config|noreplace
        file_info: { mode: 0o640, owner: root, group: brolga-table-writer }
      - { src: deploy/package/*.service, dst: /usr/lib/systemd/system/ }
      - { src: bin/release/completions/bash/*, dst: /usr/share/bash-completion/completions/ }
      - { src: bin/release/completions/fish/*, dst: /usr/share/fish/vendor_completions.d/ }
      - { src: bin/release/completions/zsh/_brolga, dst: /usr/share/zsh/vendor-completions/_brolga, packager: deb }
      - { src: bin/release/completions/zsh/_brolga, dst: /usr/share/zsh/site-functions/_brolga, packager: rpm }
      - { dst: /usr/share/doc/brolga, type: dir, file_info: { mode: 0o755 } }
      - { src: LICENSE, dst: /usr/share/doc/brolga/copyright }
      - { src: bin/release/THIRD_PARTY_LICENSES, dst: /usr/share/doc/brolga/THIRD_PARTY_LICENSES }
      - { src: CHANGELOG.md, dst: /usr/share/doc/brolga/CHANGELOG.md }
      - { src: SECURITY.md, dst: /usr/share/doc/brolga/SECURITY.md }
      - { src: deploy/monitoring/*, dst: /usr/share/doc/brolga/deploy/monitoring/ }
      - { src: docs/README.md, dst: /usr/share/doc/brolga/docs/README.md }
      - { src: docs/explanation, dst: /usr/share/doc/brolga/docs/explanation, type: tree }
      - { src: docs/operate, dst: /usr/share/doc/brolga/docs/operate, type: tree }
      - { src: docs/reference, dst: /usr/share/doc/brolga/docs/reference, type: tree }
      - { src: docs/tutorials, dst: /usr/share/doc/brolga/docs/tutorials, type: tree }
      - { src: docs/use, dst: /usr/share/doc/brolga/docs/use, type: tree }

# The archive, the packages and the image of a platform contain the same binary.
sboms:
  - artifacts: binary
    documents: ["brolga_{{ .Version }}_{{ .Os }}_{{ .Arch }}.spdx.json"]
    cmd: bash
    args: ["{{ .Env.PWD }}/scripts/sbom.sh", $artifact, "{{ .Version }}", $document]

checksum:
  name_template: SHA256SUMS
  extra_files: &test_brokers
    - glob: dist/*.whl
    - glob: dist/*.tgz
    - glob: dist/*.jar

dockers:
  - &image
    ids: [linux]
    goarch: amd64
    use: buildx
    dockerfile: Dockerfile.binary
    extra_files: [deploy/image/install.sh]
    image_templates: ["ghcr.io/brolga-io/brolga:{{ .Version }}-amd64"]
    build_flag_templates:
      - --platform=linux/amd64
      - &version_label --label=org.opencontainers.image.version={{ .Version }}
      - &revision_label --label=org.opencontainers.image.revision={{ .FullCommit }}
      - &source_label --label=org.opencontainers.image.source=https://github.com/brolga-io/brolga
  - <<: *image
    goarch: arm64
    image_templates: ["ghcr.io/brolga-io/brolga:{{ .Version }}-arm64"]
    build_flag_templates: [--platform=linux/arm64, *version_label, *revision_label, *source_label]

docker_manifests:
  - name_template: ghcr.io/brolga-io/brolga:{{ .Version }}
    image_templates: &images
      - ghcr.io/brolga-io/brolga:{{ .Version }}-amd64
      - ghcr.io/brolga-io/brolga:{{ .Version }}-arm64
  - name_template: ghcr.io/brolga-io/brolga:latest
    image_templates: *images
    skip_push: auto # not for release candidates

# The release notes are taken from CHANGELOG.md by hand.
changelog:
  disable: true

release:
  github: { owner: brolga-io, name: brolga }
  draft: true
  prerelease: auto
  extra_files: *test_brokers
