{{- if .Values.networkPolicy.enabled }}
{{- $ports := toStrings .Values.networkPolicy.egressPorts }}
{{- range compact (list .Values.git.url .Values.backups.s3.endpoint) }}
{{- if contains "://" . }}
{{- $url := urlParse . }}
{{- $port := regexFind ":[0-9]+$" $url.host | trimPrefix ":" }}
{{- $ports = append $ports ($port | default (get (dict "ssh" "22" "http" "80" "https" "443") $url.scheme)) }}
{{- else }}
{{- $ports = append $ports "22" }}
{{- end }}
{{- end }}
{{- if .Values.backups.s3.bucket }}
{{- $ports = append $ports "443" }}
{{- end }}
# Allows connections between nodes, requests for features from everywhere, and the admin API for operators in this namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: honua
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: honua
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: honua
      ports:
        - { port: grpc }
        - { port: raft }
        - { port: gossip }
        - { port: gossip-udp, protocol: UDP }
    - ports:
        - { port: http }
    - from:
        - podSelector:
            matchLabels:
              honua.io/admin: "true"
      ports:
        - { port: grpc }
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: honua
      ports:
        - { port: 7700 }
        - { port: 7701 }
        - { port: 7702 }
        - { port: 7702, protocol: UDP }
    # DNS.
    - ports:
        {{- range ternary (list 53 5353) (list 53) .Values.openshift }}
        - { port: {{ . }}, protocol: UDP }
        - { port: {{ . }} }
        {{- end }}
    # Git hosts, object storage, issuers and webhooks, PostgreSQL, mail servers, and receivers of traces.
    - ports:
        {{- range uniq $ports }}
        - { port: {{ . }} }
        {{- end }}
    {{- with .Values.networkPolicy.extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
