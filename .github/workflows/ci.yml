name: CI

on:
  pull_request:
  push:
    branches: [main]
  schedule:
    - cron: '17 2 * * 0'
  workflow_call: # a release waits for these checks

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # Each stage of .ci/run is a job, with its checks on demand. heavy has the race detector, and alone has go test.
  checks:
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: [style, alone, timed, background, heavy, long]
        exclude:
          - stage: ${{ github.event_name != 'schedule' && 'long' || '' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # rolling_upgrade builds an earlier commit
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          check-latest: true
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v3
      - name: Let the tests create user namespaces and run slapd in a temporary folder
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          sudo mkdir -p /etc/apparmor.d/disable
          sudo ln -sf /etc/apparmor.d/usr.sbin.slapd /etc/apparmor.d/disable/
      - run: .ci/run ${{ github.event_name == 'schedule' && '--long' || '' }} --stage ${{ matrix.stage }}
      - name: Known vulnerabilities
        if: ${{ matrix.stage == 'style' && github.event_name == 'push' && !cancelled() }}
        run: .ci/run vulnerabilities

  macos:
    if: github.event_name == 'push'
    runs-on: macos-15
    timeout-minutes: 30
    env:
      CGO_ENABLED: 0
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          check-latest: true
      - run: go build -tags grpcnotrace -o "$RUNNER_TEMP/winnow" ./cmd/winnow
      - run: .ci/integration/smoke.sh "$RUNNER_TEMP/winnow"
