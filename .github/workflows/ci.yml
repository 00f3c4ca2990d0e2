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
    name: Merge gate
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The gate installs Debian's packages. Its tests mount file systems, create network namespaces and trace processes.
    container:
      image: debian:12
      options: --privileged --init
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git
        run: |
          apt-get -qq update
          DEBIAN_FRONTEND=noninteractive apt-get -qq -y --no-install-recommends install ca-certificates curl git procps unzip
          # The runner's user owns the checkout.
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          # The compatibility tests build the previous release from its commit.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "25"
      # Debian's Maven is too old, and the gate's scripts need one on the PATH.
      - name: Install the wrapper's Maven
        run: ./mvnw -B --version | sed -n 's|^Maven home: \(.*\)|\1/bin|p' >> "$GITHUB_PATH"
      - uses: actions/cache@v6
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
        uses: actions/upload-artifact@v7
        with:
          name: gate-evidence
          path: target/evidence.tar.gz

  fast:
    name: Fast level on ${{ matrix.system }}
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      # A shallow clone and the wrapper, as a new user has them.
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - run: ./mvnw -B -ntp verify
      # This script needs GNU's tar.
      - if: failure() && runner.os == 'Linux'
        run: .ci/pack-evidence
      - if: failure() && runner.os == 'Linux'
        uses: actions/upload-artifact@v7
        with:
          name: fast-evidence-${{ matrix.system }}
          path: target/evidence.tar.gz

  windows:
    name: Build and self-test on Windows
    runs-on: windows-2025
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - run: .\mvnw.cmd -B -ntp package -DskipTests
        shell: cmd
      - run: .\kv.cmd selftest
        shell: cmd
      # Wine has no PowerShell and no Git Bash, and its cmd.exe differs. An unknown command shows what has arrived.
      - name: An argument from PowerShell arrives unchanged, or is rejected
        shell: pwsh
        run: |
          foreach ($word in '100%', 'a%20b', 'hi!', '*', 'a & b', 'C:\a\') {
            $printed = .\kv.cmd $word 2>&1 | Out-String
            if (-not $printed.Contains("unknown command '$word'")) { throw "${word}: $printed" }
          }
          foreach ($word in 'a&rem', 'a^b', '%OS%', '{"a":1}') {
            $printed = .\kv.cmd $word 2>&1 | Out-String
            if ($printed -notmatch 'has changed|ambiguous') { throw "${word}: $printed" }
          }
          exit 0
      - name: An argument from Git Bash arrives unchanged
        shell: bash
        run: |
          for word in /a/b '*' 'ключ' '{"a b":1}'; do
            [[ $(./kv "$word" 2>&1) == *"unknown command '$word'"* ]]
          done
