# See "Building and testing" in CONTRIBUTING.md.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    name: Merge gate on JDK 17
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The gate installs Debian's packages. Its tests mount file systems, create network namespaces and trace processes.
    container:
      image: debian:12
      options: --privileged --init
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git, a JDK and Maven
        run: |
          apt-get -qq update
          DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install \
            ca-certificates git maven openjdk-17-jdk-headless procps
          # The runner's user owns the checkout.
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The compatibility tests build the previous release from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/cache@v4
        with:
          path: |
            /root/.m2/repository
            ~/.cache/ratis-kv/releases
          key: gate-${{ hashFiles('**/pom.xml', 'integration-tests/releases/*/commit') }}
          restore-keys: gate-
      - run: .ci/run
      - if: failure()
        run: .ci/pack-evidence
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: gate-evidence
          path: target/evidence.tar.gz

  fast:
    name: Fast level on JDK 25
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      # A shallow clone and the wrapper, as a new user has them.
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - run: ./mvnw -B -ntp verify
      - if: failure()
        run: .ci/pack-evidence
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: fast-evidence
          path: target/evidence.tar.gz
