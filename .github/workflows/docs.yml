# Publishes the manual on GitHub Pages. docs/development/releasing.md says when to start it.
name: Manual
on:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pages
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    container: debian:bookworm
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make mkdocs mkdocs-material graphviz
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: make docs
      - uses: actions/upload-pages-artifact@v5
        with: { path: dist/docs }

  publish:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - id: pages
        uses: actions/deploy-pages@v5
