# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
# Gives the voters stable names, also before they are ready, because they have to find each other first.
apiVersion: v1
kind: Service
metadata:
  name: honua-peers
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: honua
    app.kubernetes.io/component: voter
  ports:
  - {name: grpc, port: 7700, targetPort: grpc}
  - {name: raft, port: 7701, targetPort: raft}
  - {name: gossip, port: 7702, targetPort: gossip}
  - {name: gossip-udp, port: 7702, targetPort: gossip-udp, protocol: UDP}
---
# OGC API Features, from voters and read replicas.
apiVersion: v1
kind: Service
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
    honua.io/scrape: "true"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: honua
  ports:
  - {name: http, port: 80, targetPort: http}
---
# The admin API. It also leads to voters that are not ready, so that an operator can ask them why.
apiVersion: v1
kind: Service
metadata:
  name: honua-admin
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: honua
    app.kubernetes.io/component: voter
  ports:
  - {name: grpc, port: 7700, targetPort: grpc}
