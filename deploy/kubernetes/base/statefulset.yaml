# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: honua
  labels:
    app.kubernetes.io/component: voter
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  serviceName: honua-peers
  replicas: 3
  # The voters start together, because they have to find each other before one is ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    # Kubernetes 1.37 does not fill in this number beside a type, and then makes an old pod again and again if one was not ready.
    rollingUpdate: {partition: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: honua
      app.kubernetes.io/component: voter
  template:
    metadata:
      labels:
        app.kubernetes.io/component: voter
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
          # With two voters on one machine, its failure would cost the quorum.
          requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: honua
                app.kubernetes.io/component: voter
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: topology.kubernetes.io/zone
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: honua
                  app.kubernetes.io/component: voter
      # No init container checks Git or the certificates: a voter must be able to start while either is broken.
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
          value: $(Cluster__NodeId).honua-peers
        - name: DB_CONNECTION_STRING
          valueFrom: {secretKeyRef: {name: "honua-secrets", key: db-connection-string, optional: true}}
        # After a start the node also has to hear from a leader, so that an upgrade does not go on to the next voter too early.
        # With emptyok, an installation does not wait for somebody to approve the first deployment.
        readinessProbe:
          httpGet: {path: "/health/ready?for=rollout&emptyok=true", port: http}
          periodSeconds: 5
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
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 20Gi}
