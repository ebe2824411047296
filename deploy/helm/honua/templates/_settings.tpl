{{/* "true" if the repository is read over SSH. */}}
{{- define "honua.usesSSH" -}}
{{- if not (regexMatch "^https?://" .Values.git.url) }}true{{ end }}
{{- end }}

{{/* The settings file that all nodes share. Each pod adds its name and role as environment variables. */}}
{{- define "honua.settings" -}}
{{- $settings := include "honua.defaultSettings" . | fromYaml }}
{{- mergeOverwrite $settings (deepCopy (.Values.settings | default dict)) | toPrettyJson }}
{{- end }}

{{- define "honua.defaultSettings" -}}
GitOps:
  RepositoryUrl: {{ .Values.git.url | quote }}
  RepositoryPath: /var/honua/gitops-repo
  StateDirectory: /var/honua/deployments
  ApprovalDirectory: /var/honua/approvals
  {{- if include "honua.usesSSH" . }}
  Credentials:
    SshKeyFile: /var/run/honua/git/ssh-key
    SshKnownHostsFile: /var/run/honua/git/known_hosts
  {{- else if .Values.git.existingSecret }}
  Credentials:
    Password: ${file:/var/run/honua/git/password}
  {{- end }}
  Watcher:
    Branch: {{ .Values.git.branch | quote }}
    Environment: {{ .Values.git.environment | quote }}
    PollIntervalSeconds: 30
Api:
  {{- /* The Ingress is in one of the private networks, and passes on the URL that the client used. */}}
  TrustedProxies: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, "fc00::/7"]
  {{- if dig "GitOps" "Environments" nil (.Values.settings | default dict) }}
  DefaultEnvironment: {{ .Values.git.environment | quote }}
  {{- end }}
Ui:
  {{- if not .Values.console.enabled }}
  Enabled: false
  {{- else if .Values.console.public }}
  Enabled: true
  PublicUrl: https://{{ .Values.host }}
  {{- else }}
  Address: 127.0.0.1:5080
  {{- end }}
Registry:
  DataDirectory: /var/honua/data
Cluster:
  DataDirectory: /var/honua/cluster
  BootstrapExpect: {{ .Values.voters.replicas }}
  {{- /* These three always exist, and gossip finds the others. */}}
  Join: ["honua-0.honua-peers:7702", "honua-1.honua-peers:7702", "honua-2.honua-peers:7702"]
  GossipKey: ${file:/var/run/honua/secrets/gossip.key}
  Tls:
    CaFile: /var/run/honua/tls/ca.crt
    CertFile: /var/run/honua/tls/tls.crt
    KeyFile: /var/run/honua/tls/tls.key
Logging:
  Format: json
{{- end }}

{{/*
Changes when the pods have to restart. Only a new cluster reads BootstrapExpect, and a restart while a voter is being removed
could cost the quorum.
*/}}
{{- define "honua.settingsChecksum" -}}
{{- $settings := include "honua.settings" . | fromJson }}
{{- $_ := unset $settings.Cluster "BootstrapExpect" }}
{{- toJson $settings | sha256sum }}
{{- end }}
