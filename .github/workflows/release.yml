# Builds and verifies the release of a tag (docs/project/releases.md). The job has no secret and publishes nothing: the
# scripts of dependencies run in it, so the publisher signs the manifest afterwards, on their own machine.
name: Release

on:
  push:
    tags: ['v[0-9]*', '[0-9]*']

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  release:
    runs-on: ubuntu-24.04
    container:
      image: node:24-trixie
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The release is built in a clone that shares this checkout's objects.
          persist-credentials: false
      - name: Own the checkout, as git requires
        run: chown -R "$(id -u):$(id -g)" .
      - name: Compare the tag with the version
        run: |
          version="$(node -p 'require("./package.json").version')"
          if [[ "${GITHUB_REF_NAME#v}" != "$version" ]]; then
            echo "The tag is $GITHUB_REF_NAME, but package.json has the version $version: tag this commit as v$version." >&2
            exit 1
          fi
          echo "RELEASE=releases/orrery-$version" >>"$GITHUB_ENV"
      - run: npm ci
      - name: Build the release, with a key for this job alone
        run: |
          ssh-keygen -q -t ed25519 -N '' -f "$RUNNER_TEMP/key"
          npm run release -- --key "$RUNNER_TEMP/key" --out "$RELEASE"
      - name: Verify the files against the manifest
        run: node bin/orrery.mjs verify "$RELEASE" --key "$RUNNER_TEMP/key.pub"
      - name: Install the release as an operator does, and verify the installation
        run: |
          cp -r "$RELEASE" "$RUNNER_TEMP/installed"
          cd "$RUNNER_TEMP/installed"
          npm ci
          node_modules/.bin/orrery verify "$GITHUB_WORKSPACE/$RELEASE" --key "$RUNNER_TEMP/key.pub" --installed --locked
      - name: Verify the SBOM against the installation
        run: node tools/release/check-sbom.ts "$RUNNER_TEMP/installed"
      - name: Remove the signature of this job's key
        run: rm "$RELEASE/manifest.json.sig"
      - uses: actions/upload-artifact@v4
        with:
          name: orrery-${{ github.ref_name }}
          path: ${{ env.RELEASE }}
          if-no-files-found: error
