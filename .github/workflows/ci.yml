name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # .ci/install installs Debian packages only as root, which the steps in this container are.
    container:
      image: node:26-trixie
      options: --init # Reaps the processes that tests orphan.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Tests run earlier releases, and look up what has changed.
          persist-credentials: false
      - name: Own the checkout, as git requires
        run: chown -R root:root .
      # .ci/install needs micromamba for Python, Go and PostgreSQL, of which Debian has earlier versions.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      # The history says which tests are next, and which commit was the last to pass.
      - uses: actions/cache/restore@v4
        with:
          path: ~/.cache/orrery-tests
          key: test-history-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: test-history-
      - run: .ci/run
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() }}
        with:
          path: ~/.cache/orrery-tests
          key: test-history-${{ github.run_id }}-${{ github.run_attempt }}
