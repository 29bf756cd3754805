name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
      - name: Check that the tag matches the source
        run: |
          grep -qxF "const Source = \"${GITHUB_REF_NAME#v}\"" internal/base/version/build.go ||
            { echo "::error::Set Source in internal/base/version/build.go to ${GITHUB_REF_NAME#v} before tagging"; exit 1; }
          scripts/publish-chart.sh check "$GITHUB_REF_NAME"

  ci:
    needs: version
    uses: ./.github/workflows/tiers.yml
    with:
      target: ci

  release-check:
    needs: version
    uses: ./.github/workflows/tiers.yml
    with:
      target: release-check

  publish:
    needs: [ci, release-check]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: write # the draft release
      packages: write # the image and the chart
      id-token: write # signs the attestations
      attestations: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0 # GoReleaser reads the tags
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with:
          go-version: ">=1.27.5 <1.28.0"
          check-latest: true # go.mod names the oldest release, which lacks security fixes
      - run: make vulncheck # with the toolchain that builds the release
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 20
      # The arm64 image runs a script during its build.
      - uses: docker/setup-qemu-action@c7c53464625b32c7a7e944ae62b3e17d2b600130 # v3.7.0
      - uses: docker/login-action@c94ce9fb468520275223c153574b00df6fe4bcc9 # v3.7.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - run: helm lint --strict deploy/helm/brolga # tries the runner's Helm before anything is pushed
      - run: scripts/goreleaser.sh install
      - run: scripts/goreleaser.sh release --clean
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
          BUILDX_NO_DEFAULT_ATTESTATIONS: "1" # docker manifest cannot combine images that have attestations
      - name: Attest the archives, the packages and the SBOMs
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-checksums: dist/SHA256SUMS
      - name: Find the digest of the image that was pushed
        id: image
        run: |
          digest=$(jq --exit-status --raw-output --arg name "ghcr.io/brolga-io/brolga:${GITHUB_REF_NAME#v}" \
            '.[] | select(.type == "Docker Manifest" and .name == $name) | .extra.Digest' dist/artifacts.json)
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      - name: Attest the image
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ghcr.io/brolga-io/brolga
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
      # The chart is last, so that it never refers to an image that is missing.
      - name: Push the chart
        id: chart
        run: |
          digest=$(scripts/publish-chart.sh push "$GITHUB_REF_NAME")
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      - name: Attest the chart
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ghcr.io/brolga-io/charts/brolga
          subject-digest: ${{ steps.chart.outputs.digest }}
