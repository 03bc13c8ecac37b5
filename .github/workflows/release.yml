name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          check-latest: true
          cache: false
      - run: .ci/run vulnerabilities reproducible
      - run: .ci/package "$RUNNER_TEMP/dist" "${GITHUB_REF_NAME#v}" amd64 arm64
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            ${{ runner.temp }}/dist
            !${{ runner.temp }}/dist/*.oci/**
          if-no-files-found: error

  # Only this job may write, and it runs no code of the repository.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: dist
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --title "winnow ${GITHUB_REF_NAME#v}" dist/*
        env:
          GH_TOKEN: ${{ github.token }}
