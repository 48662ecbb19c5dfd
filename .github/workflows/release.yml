# Builds and verifies the release of a tag (docs/project/releases.md). The job `release` has no secret and publishes
# nothing, because the scripts of dependencies run in it. The job `sign-image` has the key for images, and runs no such
# code. The publisher signs the release's manifest afterwards, on their own machine.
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
    runs-on: ubuntu-24.04 # It has buildah, which an unprivileged container could not run.
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # The release is built in a clone that shares this checkout's objects.
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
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
      - name: Build the image, with its SBOM and its provenance
        run: node tools/release/build-image.ts "$RELEASE" releases/image
      - name: Remove the signature of this job's key
        run: rm "$RELEASE/manifest.json.sig"
      - uses: actions/upload-artifact@v4
        with:
          name: orrery-${{ github.ref_name }}
          path: ${{ env.RELEASE }}
          if-no-files-found: error
      - uses: actions/upload-artifact@v4
        with:
          name: image
          path: releases/image
          if-no-files-found: error

  sign-image:
    needs: release
    if: ${{ vars.IMAGE_REPOSITORY != '' }}
    runs-on: ubuntu-24.04
    environment: release # It holds the secrets, so no other job can read them.
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          package-manager-cache: false
      - name: Install cosign
        run: |
          # Only cosign gets on the path, so no other package of conda can replace node or git.
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/conda" --override-channels --channel conda-forge cosign=3.0.4
          install -D "$RUNNER_TEMP/conda/bin/cosign" "$RUNNER_TEMP/bin/cosign"
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
      - uses: actions/download-artifact@v4
        with:
          name: image
          path: ${{ runner.temp }}/image # Outside of the checkout, so that it cannot replace the script.
      - name: Push and sign the image
        env:
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
          COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
          COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
        run: |
          cosign login "${IMAGE_REPOSITORY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          node tools/release/sign-image.ts "$RUNNER_TEMP/image" --to "$IMAGE_REPOSITORY:${GITHUB_REF_NAME#v}" \
            --key env://COSIGN_PRIVATE_KEY --commit "$(git rev-parse HEAD)"
