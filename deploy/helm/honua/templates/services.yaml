# Gives the voters stable names, also before they are ready, because they have to find each other first.
apiVersion: v1
kind: Service
metadata:
  name: honua-peers
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "honua.selector" "voter" | nindent 4 }}
  ports:
    - { name: grpc, port: 7700, targetPort: grpc }
    - { name: raft, port: 7701, targetPort: raft }
    - { name: gossip, port: 7702, targetPort: gossip }
    - { name: gossip-udp, port: 7702, targetPort: gossip-udp, protocol: UDP }
---
# OGC API Features, from voters and read replicas.
apiVersion: v1
kind: Service
metadata:
  name: honua
  {{- include "honua.metadata" (list . (dict "honua.io/scrape" "true")) | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    app.kubernetes.io/name: honua
  ports:
    - { name: http, port: 80, targetPort: http }
---
# The admin API. It also leads to voters that are not ready, so that an operator can ask them why.
apiVersion: v1
kind: Service
metadata:
  name: honua-admin
  {{- include "honua.metadata" (list .) | nindent 2 }}
spec:
  publishNotReadyAddresses: true
  selector:
    {{- include "honua.selector" "voter" | nindent 4 }}
  ports:
    - { name: grpc, port: 7700, targetPort: grpc }
