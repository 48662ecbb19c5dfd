name: Orrery
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - run: npm run check
      - run: npm test
      # Each run of the workflow searches with another seed.
      - run: npm run hunt -- --seed ${{ github.run_number }} --minutes 2 --out hunts/ci --junit hunts/ci/junit.xml
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: failures
          path: |
            hunts/ci
            orrery-failures
