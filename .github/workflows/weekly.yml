# Runs ".ci/run --full-scale" each week.
name: weekly

on:
  schedule:
    - cron: '17 8 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  full-scale:
    uses: ./.github/workflows/stages.yml
    with:
      stages: '["full-scale"]'
