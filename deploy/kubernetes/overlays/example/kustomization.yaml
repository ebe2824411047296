# An overlay that generates its Secrets from files beside this one. Copy this folder, and name your repository. Keep those files
# out of Git. docs/operations/install-kubernetes.md shows how to generate the keys and certificates.
# To apply an overlay from Git, start from ../existing-secrets.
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
secretGenerator:
  - name: honua-secrets
    envs: [secrets.env] # gossip.key=…, and optionally db-connection-string=…, the value of "${DB_CONNECTION_STRING}" in datasources.json
  - name: honua-git
    files: [ssh-key, known_hosts] # a deploy key with read access, and the host's key
  - name: honua-tls
    type: kubernetes.io/tls
    files: [ca.crt=pki/ca.pem, tls.crt=pki/server.pem, tls.key=pki/server.key] # the same for all nodes
patches:
  - target: { kind: Ingress, name: honua }
    patch: |-
      - op: replace
        path: /spec/rules/0/host
        value: gis.example.com
      - op: replace
        path: /spec/tls/0/hosts/0
        value: gis.example.com
