# Publishes a release for a tag such as v0.5.0. docs/development/releasing.md has the procedure.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions:
  contents: read
jobs:
  ci:
    uses: ./.github/workflows/ci.yml
  vulnerabilities:
    uses: ./.github/workflows/govulncheck.yml
  publish:
    needs: [ci, vulnerabilities]
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-go@v6
        with: { go-version: "1.27", check-latest: true, cache: false } # the newest security fixes, and nothing from other runs
      - name: Check the version, and extract the release notes
        run: deploy/packages/release-notes.sh "$GITHUB_REF_NAME" >"$RUNNER_TEMP/notes.md"
      - name: Build the archives, packages, chart, SBOMs and checksums
        run: make packages
      - name: Build and push the image that the chart names, and push the chart
        env:
          TOKEN: ${{ github.token }}
        run: |
          image=$(awk '$1 == "repository:" { print $2 }' deploy/helm/honua/values.yaml)
          docker login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          deploy/docker/image.sh --push "$image" "$GITHUB_REF_NAME"
          bin/tools/helm registry login "${image%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          bin/tools/helm push "dist/honua-${GITHUB_REF_NAME#v}.tgz" "oci://${image%/*}/charts"
      - name: Publish the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --title "${GITHUB_REF_NAME#v}" --notes-file "$RUNNER_TEMP/notes.md" dist/honua[-_]* dist/SHA256SUMS
