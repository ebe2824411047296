# For the Prometheus operator. The job's name begins with "honua", as the alert rules expect.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: honua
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
      # The alert rules tell clusters apart by their job. With one job for two, the quorum of one would hide its loss in the other.
      relabelings:
        - { sourceLabels: [__meta_kubernetes_namespace], regex: "(honua.*)", targetLabel: job }
