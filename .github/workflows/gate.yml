# Runs the stages of .ci/run as parallel jobs. The long stages, such as the soak tests, run nightly.
name: gate

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  stage:
    name: ${{ matrix.stage }}
    runs-on: ubuntu-24.04
    # Debian 12, because the suites are pinned to its Redis and Python packages. The tests create network
    # namespaces and start a Docker engine, which needs privileges and a volume for the engine's layers.
    container:
      image: debian:12
      options: --privileged --init --shm-size 6g
      volumes:
        - /var/lib/docker
    env:
      # The directory that setup-java caches. Maven would use /root/.m2 in a container.
      MAVEN_OPTS: -Dmaven.repo.local=/github/home/.m2/repository
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        stage: >-
          ${{ fromJSON(github.event_name == 'schedule'
          && '["soak", "soak-simulator", "soak-redis", "soak-kafka", "soak-docker", "release", "lint-all", "peers"]'
          || '["lint", "tests", "tck", "demo", "simulator", "slow", "upgrade", "browser", "redis-clients", "redis-suite", "kafka", "chart", "alerts", "docker"]') }}
    steps:
      - name: Install Git
        run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends git ca-certificates procps binutils
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # RollingUpgradeTest builds the previous release from its commit.
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Install micromamba, which fetches Redis, Valkey and Helm
        if: matrix.stage == 'redis-clients' || matrix.stage == 'soak-redis' || matrix.stage == 'chart' || matrix.stage == 'release'
        uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${{ matrix.stage }}
      - name: Keep the reports and logs of a failed stage
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.stage }}
          path: |
            **/target/surefire-reports
            **/target/**/*.log

  # The runner has cgroup v2, so this stage uses the runner's kind and Docker engine, outside a container.
  kubernetes:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/run kubernetes
