# Runs every test with all outside programs, and measures coverage (docs/project/contributing.md#tests). Ordinary CI
# takes most of the slow and long files only in turn.
name: All tests

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false # Each part has other tests, so the failure of one says nothing about the rest.
      matrix:
        part: [1, 2, 3, 4, 5, 6, 7, 8]
    runs-on: ubuntu-24.04
    # .ci/install installs Debian packages only as root, which the steps in this container are.
    container:
      image: node:26-trixie
      options: --init # Reaps the processes that tests orphan.
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Tests run earlier releases.
          persist-credentials: false
      - name: Own the checkout, as git requires
        run: chown -R root:root .
      # .ci/install needs micromamba for Python, PostgreSQL 18, Go, Kubernetes, llama.cpp and actionlint.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run --all --part ${{ matrix.part }}/8
