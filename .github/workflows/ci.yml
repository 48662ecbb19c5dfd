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
      image: node:24-trixie
      options: --init # Reaps the processes that tests orphan.
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # Tests run earlier releases, and look up what has changed.
          persist-credentials: false
      - name: Own the checkout, as git requires
        run: chown -R root:root .
      - run: .ci/run
        env:
          ORRERY_TEST_BASE: ${{ github.event.pull_request.base.sha || github.event.before }}
          ORRERY_TEST_TURN: ${{ github.run_number }}
