name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.27'
          check-latest: true
          cache: false
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: .ci/run reproducible platforms
      - run: .ci/package "$RUNNER_TEMP/dist" "${GITHUB_REF_NAME#v}" amd64 arm64 darwin/amd64 darwin/arm64 manual
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: |
            ${{ runner.temp }}/dist
            !${{ runner.temp }}/dist/*.oci/**
          if-no-files-found: error

  macos:
    needs: build
    strategy:
      matrix:
        include:
          - {arch: arm64, runner: macos-15}
          - {arch: amd64, runner: macos-15-intel}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - name: Smoke test of the archive
        working-directory: dist
        env:
          ARCH: ${{ matrix.arch }}
        run: |
          name=winnow_${GITHUB_REF_NAME#v}_darwin_$ARCH
          shasum -a 256 --check --ignore-missing SHA256SUMS
          tar -xzf "$name.tar.gz"
          ../.ci/integration/smoke.sh "$PWD/$name/winnow"

  # Only this job may write, and it runs no code of the repository.
  draft:
    needs: [tests, build, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --title "winnow ${GITHUB_REF_NAME#v}" dist/*
        env:
          GH_TOKEN: ${{ github.token }}
