{{- $certManager := .Values.tls.certManager }}
{{- if $certManager.enabled }}
{{- $cluster := dig "Cluster" "Name" "honua" (.Values.settings | default dict) }}
{{- $issuer := $certManager.issuerRef | default (dict "kind" "Issuer" "name" "honua-ca") }}
{{- if not $certManager.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: honua-self-signed
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: honua-ca
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  secretName: honua-ca
  isCA: true
  commonName: Honua CA
  duration: 87600h
  # The CA keeps its key when it is renewed, so that the certificates that it has issued stay valid.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { kind: Issuer, name: honua-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: honua-ca
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  ca: { secretName: honua-ca }
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: honua
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  secretName: {{ .Values.tls.secretName | quote }}
  commonName: server.{{ $cluster }}.honua
  dnsNames:
    # This name makes its holder a node of the cluster.
    - server.{{ $cluster }}.honua
    - "*.honua-peers"
    - honua-admin
    - honua-admin.{{ .Release.Namespace }}.svc
    # For kubectl port-forward.
    - localhost
    {{- range $certManager.extraDnsNames }}
    - {{ quote . }}
    {{- end }}
  ipAddresses: [127.0.0.1, "::1"]
  # Nodes call each other.
  usages: [digital signature, server auth, client auth]
  duration: {{ $certManager.duration }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef:
    {{- toYaml $issuer | nindent 4 }}
{{- range $certManager.admins }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: honua-admin-{{ . }}
  {{- include "honua.metadata" (list $) | nindent 2 }}
spec:
  secretName: honua-admin-{{ . }}
  commonName: {{ quote . }}
  uris: ["honua://{{ $cluster }}/admin/*"]
  usages: [digital signature, client auth]
  duration: {{ $certManager.duration }}
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  issuerRef:
    {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
