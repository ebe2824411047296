# Enables every feature, and changes every value that does not exclude another.
image:
  repository: registry.example.com/honua-gitops
  tag: v9.9.9
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: Always
imagePullSecrets: [{ name: registry }]
git:
  url: https://git.example.com:8443/your-org/honua-config.git
  branch: "2027"
  environment: live
  existingSecret: git-token
secrets:
  existingSecret: gis-secrets
tls:
  secretName: gis-tls
  certManager:
    enabled: true
    duration: 720h
    extraDnsNames: [admin.gis.example.com]
    admins: [alice, bob]
settings:
  GitOps:
    Watcher: { PollIntervalSeconds: 60 }
    Environments: { staging: { Branch: staging } }
    Webhook: { Secret: "${file:/var/run/honua/secrets/webhook}" }
    Credentials: { CaFile: /etc/ssl/company/ca.crt }
    Limits: { MaxDataBytes: 8589934592 }
  Cluster: { Name: gis }
  Backup: { Interval: 6h, Keep: 28 }
voters:
  replicas: 5
  antiAffinity: preferred
  persistence: { size: 50Gi, storageClass: fast }
  resources:
    requests: { cpu: 1, memory: 2Gi }
    limits: { cpu: 2, memory: 4Gi }
  nodeSelector: { disk: nvme }
  tolerations: [{ key: dedicated, operator: Equal, value: gis, effect: NoSchedule }]
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector: { matchLabels: { app.kubernetes.io/component: voter } }
  priorityClassName: high
readers:
  autoscaling: { enabled: true, minReplicas: 3, maxReplicas: 20, targetCPUUtilizationPercentage: 60 }
  storageSize: 30Gi
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector: { matchLabels: { app.kubernetes.io/component: reader } }
  nodeSelector: { pool: spot }
  tolerations: [{ key: spot, operator: Exists }]
  priorityClassName: low
service:
  type: LoadBalancer
  annotations: { example.com/internal: "true" }
host: gis.example.com
ingress:
  enabled: true
  className: traefik
  annotations: { cert-manager.io/cluster-issuer: public }
  tlsSecretName: gis-public-tls
httpRoute:
  enabled: true
  parentRefs: [{ name: public, namespace: gateways, sectionName: https }]
  annotations: { example.com/owner: gis }
  timeout: 20m
console:
  public: true
backups:
  s3:
    bucket: gis-backups
    prefix: honua/live
    endpoint: https://s3.example.com:9000
    region: eu-central-1
    existingSecret: s3-keys
  volume: { enabled: true, size: 100Gi, storageClass: shared }
networkPolicy:
  egressPorts: [5433]
  extraIngress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ci } } }]
      ports: [{ port: grpc }]
  extraEgress:
    - to: [{ ipBlock: { cidr: 192.0.2.0/24 } }]
prometheus:
  serviceMonitor: { enabled: true, interval: 30s }
  rules: { enabled: true }
  labels: { release: kube-prometheus-stack }
serviceAccount:
  name: gis
  annotations: { example.com/role: backups }
openshift: true
commonLabels: { team: gis }
podLabels: { tier: backend }
podAnnotations: { example.com/logs: json }
extraEnv: [{ name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4317" }]
extraEnvFrom: [{ secretRef: { name: passwords } }]
extraVolumes: [{ name: company-ca, secret: { secretName: company-ca } }]
extraVolumeMounts: [{ name: company-ca, mountPath: /etc/ssl/company, readOnly: true }]
