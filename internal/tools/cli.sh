#!/usr/bin/env bash
# cli.sh vet|test [flags] runs go vet or go test on the packages of the CLI whose tests run on Linux, macOS and Windows.
set -euo pipefail
cd "$(dirname "$0")/../.."
exec go "$@" \
  ./cmd/honua ./cmd/honua/internal/cli ./cmd/honua/internal/command/... \
  ./cmd/honua/internal/filediff ./cmd/honua/internal/layeredit ./internal/view ./internal/buildinfo ./internal/scaffold \
  ./internal/network/connection ./internal/network/login ./internal/platform/hugepage
