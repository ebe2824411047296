apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: honua
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  # One at a time leaves a quorum of any three or more voters.
  maxUnavailable: 1
  # A voter that is not ready may still vote.
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels:
      {{- include "honua.selector" "voter" | nindent 6 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: honua-readers
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  maxUnavailable: 1
  # A read replica that is not ready has no readers, and must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "honua.selector" "reader" | nindent 6 }}
