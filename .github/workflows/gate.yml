# Runs the stages of ".ci/run", which every change must pass. They run in parallel here, which leaves time for the
# shorter stages of ".ci/run --all".
name: gate

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    uses: ./.github/workflows/stages.yml
    with:
      stages: >-
        ["tests", "other-tests", "tck", "demo", "slow", "faults", "upgrade", "browser", "redis-clients",
        "redis-suite", "kafka", "chart", "alerts", "scripts", "models", "docker", "lua", "simulator", "mutants", "lint"]
