apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/name: honua
      app.kubernetes.io/part-of: honua-gitops
resources:
  - serviceaccount.yaml
  - configmap.yaml
  - services.yaml
  - statefulset.yaml
  - readers.yaml
  - ingress.yaml
  - disruption.yaml
  - networkpolicy.yaml
images:
  - name: honua-gitops
    newName: ghcr.io/honua-io/honua-gitops
    # deploy/packages/release-notes.sh refuses a release with another tag.
    newTag: v0.14.0
