# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: honua-readers
  labels:
    app.kubernetes.io/component: reader
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      app.kubernetes.io/component: reader
  template:
    metadata:
      labels:
        app.kubernetes.io/component: reader
        app.kubernetes.io/name: honua
        app.kubernetes.io/part-of: honua-gitops
    spec:
      serviceAccountName: "honua"
      automountServiceAccountToken: false
      # After the wait of preStop, a node needs up to 15 seconds to stop.
      terminationGracePeriodSeconds: 30
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: honua
                  app.kubernetes.io/component: reader
      containers:
      - name: honua
        image: "ghcr.io/honua-io/honua-gitops:v0.14.0"
        imagePullPolicy: IfNotPresent
        args: [server, --config, /etc/honua/appsettings.Production.json]
        envFrom:
        - configMapRef:
            name: honua-environment
            optional: true
        ports:
        - {name: http, containerPort: 5000}
        - {name: grpc, containerPort: 7700}
        - {name: raft, containerPort: 7701}
        - {name: gossip, containerPort: 7702}
        - {name: gossip-udp, containerPort: 7702, protocol: UDP}
        # A pod is alive if it responds. A lost leader or repository neither restarts it nor takes it out of service.
        startupProbe:
          httpGet: {path: /health/live, port: http}
          periodSeconds: 2
          failureThreshold: 60
        livenessProbe:
          httpGet: {path: /health/live, port: http}
          periodSeconds: 10
          timeoutSeconds: 5
          failureThreshold: 6
        lifecycle:
          preStop:
            # The pod continues to respond until it is removed from the endpoints.
            sleep: {seconds: 5}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        env:
        - name: Cluster__NodeId
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
        - name: Cluster__AdvertiseHost
          valueFrom: {fieldRef: {fieldPath: status.podIP}}
        - {name: Cluster__Voter, value: "false"}
        # It fetches only the versions that it needs, and leaves the cluster on SIGTERM.
        - {name: Cluster__Ephemeral, value: "true"}
        # Only the voters take backups, also if the shared settings ask for them.
        - {name: Backup__Directory, value: ""}
        # With Join set, a node that expects only itself never founds a cluster.
        - {name: Cluster__BootstrapExpect, value: "1"}
        - name: DB_CONNECTION_STRING
          valueFrom: {secretKeyRef: {name: "honua-secrets", key: db-connection-string, optional: true}}
        # A replica that lags behind the voters, or lacks one of their layers, is not ready.
        readinessProbe:
          httpGet: {path: "/health/ready?emptyok=true", port: http}
          periodSeconds: 2
          timeoutSeconds: 3
          failureThreshold: 2
        resources:
          limits:
            cpu: "1"
            memory: 2Gi
          requests:
            cpu: 250m
            memory: 512Mi
        volumeMounts:
        - {name: data, mountPath: /var/honua}
        - {name: config, mountPath: /etc/honua, readOnly: true}
        - {name: secrets, mountPath: /var/run/honua/secrets, readOnly: true}
        - {name: tls, mountPath: /var/run/honua/tls, readOnly: true}
        - {name: git, mountPath: /var/run/honua/git, readOnly: true}
        - {name: tmp, mountPath: /tmp}
      volumes:
      - name: config
        configMap: {name: honua-config}
      - name: secrets
        secret: {secretName: "honua-secrets", defaultMode: 256}
      - name: tls
        secret: {secretName: "honua-tls", defaultMode: 256}
      - name: git
        secret: {secretName: "honua-git", defaultMode: 256}
      - name: tmp
        emptyDir: {medium: Memory, sizeLimit: 64Mi}
      # A new pod joins as a new node, and gets the state from the others.
      - name: data
        emptyDir: {sizeLimit: 20Gi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: honua-readers
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: honua-readers}
  minReplicas: 2
  maxReplicas: 10
  metrics:
  - type: Resource
    resource:
      name: cpu
      target: {type: Utilization, averageUtilization: 70}
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 300
      policies:
      - {type: Pods, value: 1, periodSeconds: 60}
