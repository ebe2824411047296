# Scheduled backups, on one volume that all voters share. They take turns, and the backups outlive the voters' own volumes.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - claim.yaml
patches:
  - target: { kind: StatefulSet, name: honua }
    path: voters.yaml
