apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: honua
resources:
  - namespace.yaml
  - ../../base
patches:
  - target: { kind: StatefulSet, name: honua }
    path: voters.yaml
