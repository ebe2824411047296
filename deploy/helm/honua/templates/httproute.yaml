{{- if .Values.httpRoute.enabled }}
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: honua
  {{- include "honua.metadata" (list .) | nindent 2 }}
  {{- with .Values.httpRoute.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs:
    {{- toYaml .Values.httpRoute.parentRefs | nindent 4 }}
  hostnames: [{{ .Values.host | quote }}]
  rules:
    - matches:
        {{- range include "honua.publicPaths" . | splitList " " }}
        - path: { type: PathPrefix, value: {{ . }} }
        {{- end }}
      backendRefs:
        # Argo CD would report the defaults that Kubernetes fills in as drift.
        - { group: "", kind: Service, name: honua, port: 80, weight: 1 }
      {{- with .Values.httpRoute.timeout }}
      timeouts: { request: {{ . }} }
      {{- end }}
{{- end }}
