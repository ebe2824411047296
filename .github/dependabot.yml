version: 2
updates:
  - package-ecosystem: gomod
    # The second module builds on the first, so that they have to change together.
    directories: [/, /deploy/kubernetes/checks, /test/lib/geoparquet]
    schedule: { interval: weekly }
    groups:
      modules:
        patterns: ["*"]
        # An update of these changes consensus or the stored log, and gets a review of its own.
        exclude-patterns: ["github.com/hashicorp/*", go.etcd.io/bbolt]
        update-types: [minor, patch]
  - package-ecosystem: gomod
    directories: [/internal/tools, /internal/tools/actionlint, /internal/tools/buf, /internal/tools/grpcurl, /internal/tools/helm, /internal/tools/lint, /internal/tools/nfpm]
    schedule: { interval: monthly }
    groups:
      tools:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /deploy/docker
    schedule: { interval: monthly }
