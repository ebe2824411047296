{{- $autoscaling := .Values.readers.autoscaling }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: honua-readers
  {{- include "honua.metadata" (list . (dict "app.kubernetes.io/component" "reader")) | nindent 2 }}
spec:
  {{- if not $autoscaling.enabled }}
  replicas: {{ .Values.readers.replicas }}
  {{- end }}
  strategy:
    type: RollingUpdate
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels:
      {{- include "honua.selector" "reader" | nindent 6 }}
  template:
    metadata:
      {{- include "honua.podMetadata" (list . "reader") | nindent 6 }}
    spec:
      {{- include "honua.podSpec" (list . .Values.readers) | nindent 6 }}
      affinity:
        {{- if .Values.readers.affinity }}
        {{- toYaml .Values.readers.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "honua.selector" "reader" | nindent 20 }}
        {{- end }}
      containers:
        - name: honua
          {{- include "honua.container" . | nindent 10 }}
          env:
            - name: Cluster__NodeId
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: Cluster__AdvertiseHost
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - { name: Cluster__Voter, value: "false" }
            # It fetches only the versions that it needs, and leaves the cluster on SIGTERM.
            - { name: Cluster__Ephemeral, value: "true" }
            # Only the voters take backups, also if the shared settings ask for them.
            - { name: Backup__Directory, value: "" }
            # With Join set, a node that expects only itself never founds a cluster.
            - { name: Cluster__BootstrapExpect, value: "1" }
            {{- include "honua.env" . | nindent 12 }}
          # A replica that lags behind the voters, or lacks one of their layers, is not ready.
          readinessProbe:
            httpGet: { path: "/health/ready?emptyok=true", port: http }
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            {{- toYaml .Values.readers.resources | nindent 12 }}
          volumeMounts:
            {{- include "honua.volumeMounts" . | nindent 12 }}
      volumes:
        {{- include "honua.volumes" . | nindent 8 }}
        # A new pod joins as a new node, and gets the state from the others.
        - name: data
          emptyDir: { sizeLimit: {{ .Values.readers.storageSize }} }
{{- if $autoscaling.enabled }}
{{- if gt (int $autoscaling.minReplicas) (int $autoscaling.maxReplicas) }}
{{- fail "readers.autoscaling.minReplicas is greater than maxReplicas" }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: honua-readers
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: honua-readers }
  minReplicas: {{ $autoscaling.minReplicas }}
  maxReplicas: {{ $autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ $autoscaling.targetCPUUtilizationPercentage }} }
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 300
      policies:
        - { type: Pods, value: 1, periodSeconds: 60 }
{{- end }}
