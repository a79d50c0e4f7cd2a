# Builds and publishes the release of a tag vVERSION. CONTRIBUTING.md lists the variables and secrets.
name: release

on:
  push:
    tags: ['v*']

permissions:
  contents: read

concurrency: release-${{ github.ref }}

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    steps:
      - uses: actions/checkout@v5
      - name: Check that the tag names the version
        run: |
          version=$(sed -n 's/^-Drevision=//p' .mvn/maven.config)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but the version in .mvn/maven.config is $version"
            exit 1
          fi
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: docker/kubernetes install helm
      - name: Build the release, and sign it if there is a key
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          GPG_KEY: ${{ secrets.GPG_KEY }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
        run: |
          [ -z "$GPG_KEY" ] || gpg --batch --import <<<"$GPG_KEY"
          .ci/release ${GPG_KEY:+--sign}
      - uses: actions/upload-artifact@v4
        with:
          name: murmur-release
          path: target/release
          compression-level: 0

  # A separate job, so that a rerun publishes the same files.
  publish:
    needs: [gate, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v4
        with:
          name: murmur-release
          path: target/release
      - run: .ci/publish
        env:
          MAVEN_URL: ${{ vars.MAVEN_URL }}
          MAVEN_USERNAME: ${{ secrets.MAVEN_USERNAME }}
          MAVEN_PASSWORD: ${{ secrets.MAVEN_PASSWORD }}
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          IMAGE_USERNAME: ${{ secrets.IMAGE_USERNAME }}
          IMAGE_PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
          FILES_URL: ${{ vars.FILES_URL }}
          FILES_USERNAME: ${{ secrets.FILES_USERNAME }}
          FILES_PASSWORD: ${{ secrets.FILES_PASSWORD }}
