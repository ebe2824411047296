# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      honua.io/scrape: "true"
  endpoints:
  - port: http
    path: /metrics
    interval: 15s
    # The alert rules expect a job that begins with "honua", and tell clusters apart by it. With one job for two, the quorum
    # of one would hide its loss in the other.
    relabelings:
    - {action: replace, sourceLabels: [__meta_kubernetes_namespace], regex: "(honua.*)", targetLabel: job}
