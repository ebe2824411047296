apiVersion: v2
name: honua
description: A Raft cluster of geospatial servers that stays in sync with a Git repository
type: application
# deploy/packages/release-notes.sh refuses a release with other versions.
version: 0.14.0
appVersion: 0.14.0
# For the sleep action of preStop. The suffix admits vendors' versions, such as 1.30.4-eks-a737599.
kubeVersion: ">=1.30.0-0"
home: https://github.com/honua-io/honua-gitops
sources:
  - https://github.com/honua-io/honua-gitops
keywords: [gis, gitops, ogc-api-features]
