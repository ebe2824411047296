{{- if .Values.prometheus.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: honua
  {{- include "honua.metadata" (list . .Values.prometheus.labels) | nindent 2 }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      honua.io/scrape: "true"
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.prometheus.serviceMonitor.interval }}
      # The alert rules expect a job that begins with "honua", and tell clusters apart by it. With one job for two, the quorum
      # of one would hide its loss in the other.
      relabelings:
        {{- if hasPrefix "honua" .Release.Namespace }}
        - { action: replace, sourceLabels: [__meta_kubernetes_namespace], regex: "(honua.*)", targetLabel: job }
        {{- else }}
        - { action: replace, sourceLabels: [__meta_kubernetes_namespace], regex: "(.*)", replacement: honua-$1, targetLabel: job }
        {{- end }}
{{- end }}
