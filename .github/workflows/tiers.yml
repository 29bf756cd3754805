name: Tiers

# Runs each part of a make target in test/tiers.txt as a job of its own.
on:
  workflow_call:
    inputs:
      target:
        description: ci, release-check or explore
        type: string
        required: true

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "parts=$(scripts/tiers.sh --list ${{ inputs.target }} | jq --raw-input . | jq --slurp --compact-output .)" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the upgrade tests build earlier commits
      - uses: actions/setup-go@v6
        with:
          go-version: ">=1.27.5 <1.28.0"
          check-latest: true # go.mod names the oldest release, which lacks security fixes
      - uses: actions/setup-node@v5
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@v2
      # Network faults, power failures and the package tests require root. Each part has its time limit in test/tiers.txt.
      # FORCE=1 runs the part even if a result is on record.
      - run: sudo env "PATH=$PATH" make ${{ inputs.target }} PART=${{ matrix.part }} FORCE=1
