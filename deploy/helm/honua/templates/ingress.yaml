{{- if .Values.ingress.enabled }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: honua
  {{- include "honua.metadata" (list .) | nindent 2 }}
  {{- with .Values.ingress.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  rules:
    - host: {{ .Values.host | quote }}
      http:
        paths:
          {{- range include "honua.publicPaths" . | splitList " " }}
          - path: {{ . }}
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
          {{- end }}
  {{- with .Values.ingress.tlsSecretName }}
  tls:
    - hosts: [{{ $.Values.host | quote }}]
      secretName: {{ quote . }}
  {{- end }}
{{- end }}
