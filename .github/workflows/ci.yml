name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-go@v6
        with:
          go-version: ">=1.26.10 <1.27.0"
          check-latest: true # go.mod names the oldest release, which lacks security fixes
      - run: make test

  tier:
    name: ${{ matrix.target }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: lint, deps: lint }
          - { target: site }
          - { target: test-matrices }
          - { target: test-race }
          - { target: test-integration, deps: clients browser network s3 }
          - { target: smoke, deps: python docker }
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build earlier commits
      - uses: actions/setup-go@v6
        with:
          go-version: ">=1.26.10 <1.27.0"
          check-latest: true # go.mod names the oldest release, which lacks security fixes
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - if: contains(matrix.deps, 's3')
        uses: mamba-org/setup-micromamba@v2
      - if: matrix.deps
        run: make deps DEPS='${{ matrix.deps }}'
      - run: make ${{ matrix.target }}
