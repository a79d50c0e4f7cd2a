# Runs every stage of ".ci/run --all" each night.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  long:
    uses: ./.github/workflows/stages.yml
    with:
      stages: '["random", "soak", "soak-simulator", "soak-redis", "soak-docker", "javadoc", "release", "lint-all", "models-large", "peers"]'

  # The runner has cgroup v2, so this stage uses the runner's kind and Docker engine, outside a container.
  kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # KubernetesUpgradeTest builds the previous release from its commit.
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/run kubernetes
