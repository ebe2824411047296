{{- $s3 := .Values.backups.s3 }}
{{- $hasS3Keys := and $s3.bucket $s3.existingSecret }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: honua
  {{- include "honua.metadata" (list . (dict "app.kubernetes.io/component" "voter")) | nindent 2 }}
spec:
  serviceName: honua-peers
  replicas: {{ .Values.voters.replicas }}
  # The voters start together, because they have to find each other before one is ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Kubernetes 1.37 does not fill in this number beside a type, and then makes an old pod again and again if one was not ready.
    rollingUpdate: { partition: 0 }
  selector:
    matchLabels:
      {{- include "honua.selector" "voter" | nindent 6 }}
  template:
    metadata:
      {{- include "honua.podMetadata" (list . "voter") | nindent 6 }}
    spec:
      {{- include "honua.podSpec" (list . .Values.voters) | nindent 6 }}
      affinity:
        {{- if .Values.voters.affinity }}
        {{- toYaml .Values.voters.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          {{- $spread := list "topology.kubernetes.io/zone" }}
          {{- if eq .Values.voters.antiAffinity "required" }}
          # With two voters on one machine, its failure would cost the quorum.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "honua.selector" "voter" | nindent 18 }}
          {{- else }}
          {{- $spread = append $spread "kubernetes.io/hostname" }}
          {{- end }}
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range $spread }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels:
                    {{- include "honua.selector" "voter" | nindent 20 }}
            {{- end }}
        {{- end }}
      # No init container checks Git or the certificates: a voter must be able to start while either is broken.
      containers:
        - name: honua
          {{- include "honua.container" . | nindent 10 }}
          env:
            - name: Cluster__NodeId
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: Cluster__AdvertiseHost
              value: $(Cluster__NodeId).honua-peers
            {{- if .Values.backups.volume.enabled }}
            - { name: Backup__Directory, value: /var/backups/honua }
            {{- end }}
            {{- if $s3.bucket }}
            {{- range $key, $value := pick $s3 "bucket" "prefix" "endpoint" "region" }}
            {{- if $value }}
            - { name: Backup__S3__{{ title $key }}, value: {{ quote $value }} }
            {{- end }}
            {{- end }}
            {{- end }}
            {{- if $hasS3Keys }}
            - { name: Backup__S3__AccessKey, value: "${file:/var/run/honua/s3/access-key}" }
            - { name: Backup__S3__SecretKey, value: "${file:/var/run/honua/s3/secret-key}" }
            {{- end }}
            {{- include "honua.env" . | nindent 12 }}
          # After a start the node also has to hear from a leader, so that an upgrade does not go on to the next voter too early.
          # With emptyok, an installation does not wait for somebody to approve the first deployment.
          readinessProbe:
            httpGet: { path: "/health/ready?for=rollout&emptyok=true", port: http }
            periodSeconds: 5
            timeoutSeconds: 3
            failureThreshold: 2
          resources:
            {{- toYaml .Values.voters.resources | nindent 12 }}
          volumeMounts:
            {{- include "honua.volumeMounts" . | nindent 12 }}
            {{- if .Values.backups.volume.enabled }}
            - { name: backups, mountPath: /var/backups/honua }
            {{- end }}
            {{- if $hasS3Keys }}
            - { name: s3, mountPath: /var/run/honua/s3, readOnly: true }
            {{- end }}
      volumes:
        {{- include "honua.volumes" . | nindent 8 }}
        {{- if .Values.backups.volume.enabled }}
        - name: backups
          persistentVolumeClaim: { claimName: {{ .Values.backups.volume.existingClaim | default "honua-backups" | quote }} }
        {{- end }}
        {{- if $hasS3Keys }}
        - name: s3
          secret: { secretName: {{ quote $s3.existingSecret }}, defaultMode: 256 }
        {{- end }}
  {{- /* Kubernetes refuses to change this template, so it has no labels. */}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.voters.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.voters.persistence.size }} }
