# Checks that the Service leads to a ready node, and that the cluster has read its repository.
apiVersion: v1
kind: Pod
metadata:
  name: honua-test
  {{- /* With the nodes' name, the Service would send readers to this pod. */}}
  {{- include "honua.metadata" (list . (dict "app.kubernetes.io/name" "honua-test")) | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "honua.podSpec" (list . (pick .Values.readers "nodeSelector" "tolerations")) | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: health
      image: {{ include "honua.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: [health, gitops, --http-address, "honua:80"]
      securityContext:
        {{- toYaml .Values.containerSecurityContext | nindent 8 }}
      resources:
        requests: { cpu: 10m, memory: 32Mi }
        limits: { cpu: 250m, memory: 128Mi }
