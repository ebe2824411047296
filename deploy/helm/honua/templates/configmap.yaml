apiVersion: v1
kind: ConfigMap
metadata:
  name: honua-config
  {{- include "honua.metadata" (list .) | nindent 2 }}
data:
  appsettings.Production.json: |
    {{- include "honua.settings" . | nindent 4 }}
