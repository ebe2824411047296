{{/* The parts that the pods of voters and read replicas have in common. */}}

{{- define "honua.image" -}}
{{- with .Values.image }}
{{- if .digest }}{{ .repository }}@{{ .digest }}
{{- else }}{{ .repository }}:{{ .tag | default (printf "v%s" $.Chart.AppVersion) }}
{{- end }}
{{- end }}
{{- end }}

{{/* The argument is a list of the root context and the component. */}}
{{- define "honua.podMetadata" -}}
{{- $root := first . }}
{{- $selector := include "honua.selector" (last .) | fromYaml }}
{{- /* Without the chart's version, which Flux changes with every commit, the pods restart only if something else changes. */}}
{{- $labels := omit (include "honua.labels" (list $root $root.Values.podLabels $selector) | fromYaml) "helm.sh/chart" -}}
labels:
  {{- toYaml $labels | nindent 2 }}
annotations:
  checksum/settings: {{ include "honua.settingsChecksum" $root | quote }}
  {{- with $root.Values.podAnnotations }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{/* The argument is a list of the root context and the component's values. */}}
{{- define "honua.podSpec" -}}
{{- $values := (first .).Values }}
{{- $securityContext := $values.podSecurityContext }}
{{- if $values.openshift }}
{{- $securityContext = omit $securityContext "runAsUser" "runAsGroup" "fsGroup" }}
{{- end -}}
serviceAccountName: {{ $values.serviceAccount.name | quote }}
automountServiceAccountToken: false
# After the wait of preStop, a node needs up to 15 seconds to stop.
terminationGracePeriodSeconds: 30
securityContext:
  {{- toYaml $securityContext | nindent 2 }}
{{- with $values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- range $key, $value := pick (last .) "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}

{{- define "honua.container" -}}
image: {{ include "honua.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
args: [server, --config, /etc/honua/appsettings.Production.json]
{{- /* An empty list replaces that of a workload that Helm adopts from Kustomize. */}}
envFrom:
  {{- .Values.extraEnvFrom | default list | toYaml | nindent 2 }}
ports:
  - { name: http, containerPort: 5000 }
  - { name: grpc, containerPort: 7700 }
  - { name: raft, containerPort: 7701 }
  - { name: gossip, containerPort: 7702 }
  - { name: gossip-udp, containerPort: 7702, protocol: UDP }
# A pod is alive if it responds. A lost leader or repository neither restarts it nor takes it out of service.
startupProbe:
  httpGet: { path: /health/live, port: http }
  periodSeconds: 2
  failureThreshold: 60
livenessProbe:
  httpGet: { path: /health/live, port: http }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
lifecycle:
  preStop:
    # The pod continues to respond until it is removed from the endpoints.
    sleep: { seconds: 5 }
securityContext:
  {{- toYaml .Values.containerSecurityContext | nindent 2 }}
{{- end }}

{{- define "honua.env" -}}
- name: DB_CONNECTION_STRING
  valueFrom: { secretKeyRef: { name: {{ .Values.secrets.existingSecret | quote }}, key: db-connection-string, optional: true } }
{{- with .Values.extraEnv }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* No Secret is mounted with subPath, because Kubernetes would not update its files. */}}
{{- define "honua.volumeMounts" -}}
- { name: data, mountPath: /var/honua }
- { name: config, mountPath: /etc/honua, readOnly: true }
- { name: secrets, mountPath: /var/run/honua/secrets, readOnly: true }
- { name: tls, mountPath: /var/run/honua/tls, readOnly: true }
{{- if .Values.git.existingSecret }}
- { name: git, mountPath: /var/run/honua/git, readOnly: true }
{{- end }}
- { name: tmp, mountPath: /tmp }
{{- with .Values.extraVolumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{/* The mode 256 is 0400. YAML parsers disagree about octal numbers. */}}
{{- define "honua.volumes" -}}
- name: config
  configMap: { name: honua-config }
- name: secrets
  secret: { secretName: {{ .Values.secrets.existingSecret | quote }}, defaultMode: 256 }
- name: tls
  secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 256 }
{{- with .Values.git.existingSecret }}
- name: git
  secret: { secretName: {{ quote . }}, defaultMode: 256 }
{{- end }}
- name: tmp
  emptyDir: { medium: Memory, sizeLimit: 64Mi }
{{- with .Values.extraVolumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
