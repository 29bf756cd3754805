name: Release check

# The release workflow runs the same checks. Running them every week shows a failure before someone needs a release.
on:
  schedule:
    - cron: "17 8 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  release-check:
    uses: ./.github/workflows/tiers.yml
    with:
      target: release-check
