# An overlay that has no secret, so that Argo CD or Flux can apply it from Git. Copy this folder, and name your repository.
# It uses the Secrets honua-secrets, honua-git and honua-tls, whose keys docs/operations/install-kubernetes.md lists.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: honua
resources:
  - ../production
# components:
#   - ../../components/prometheus # needs the Prometheus operator
#   - ../../components/backups # needs a StorageClass with ReadWriteMany
# The image that you built. In a checkout of a published release, delete this to use the release's image.
images:
  - { name: ghcr.io/honua-io/honua-gitops, newName: registry.example.com/honua-gitops, newTag: v0.14.0-dev-amd64 }
configMapGenerator:
  - name: honua-environment
    literals:
      - GitOps__RepositoryUrl=ssh://git@git.example.com/your-org/honua-config.git
patches:
  - target: { kind: Ingress, name: honua }
    patch: |-
      - op: replace
        path: /spec/rules/0/host
        value: gis.example.com
      - op: replace
        path: /spec/tls/0/hosts/0
        value: gis.example.com
