# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
# Allows connections between nodes, requests for features from everywhere, and the admin API for operators in this namespace.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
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
    - {port: grpc}
    - {port: raft}
    - {port: gossip}
    - {port: gossip-udp, protocol: UDP}
  - ports:
    - {port: http}
  - from:
    - podSelector:
        matchLabels:
          honua.io/admin: "true"
    ports:
    - {port: grpc}
  egress:
  - to:
    - podSelector:
        matchLabels:
          app.kubernetes.io/name: honua
    ports:
    - {port: 7700}
    - {port: 7701}
    - {port: 7702}
    - {port: 7702, protocol: UDP}
  # DNS.
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53}
  # Git hosts, object storage, issuers and webhooks, PostgreSQL, mail servers, and receivers of traces.
  - ports:
    - {port: 22}
    - {port: 443}
    - {port: 5432}
    - {port: 465}
    - {port: 587}
    - {port: 4317}
    - {port: 4318}
