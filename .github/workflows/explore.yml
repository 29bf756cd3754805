name: Explore

# A failure here is a finding to investigate. It does not block a change or a release.
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  explore:
    uses: ./.github/workflows/tiers.yml
    with:
      target: explore
