# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  # One at a time leaves a quorum of any three or more voters.
  maxUnavailable: 1
  # A voter that is not ready may still vote.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      app.kubernetes.io/component: voter
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: honua-readers
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  maxUnavailable: 1
  # A read replica that is not ready has no readers, and must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      app.kubernetes.io/component: reader
