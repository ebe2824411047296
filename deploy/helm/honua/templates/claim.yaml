{{- $volume := .Values.backups.volume }}
{{- if and $volume.enabled (not $volume.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: honua-backups
  {{- include "honua.metadata" (list .) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  # The voters stay Pending until a StorageClass with this mode binds the claim.
  accessModes: [ReadWriteMany]
  {{- with $volume.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources:
    requests: { storage: {{ $volume.size }} }
{{- end }}
