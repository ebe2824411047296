# Only git.url is required. No value is a secret: the chart refers to Secrets that you create in the release's namespace.
# Objects have fixed names, so each release needs a namespace of its own.
# The guide is docs/operations/install-kubernetes.md.

image:
  repository: ghcr.io/honua-io/honua-gitops
  # Defaults to the chart's appVersion, with a leading v.
  tag: ""
  # Takes precedence over the tag, such as sha256:0123….
  digest: ""
  pullPolicy: IfNotPresent
# Such as [{ name: registry }].
imagePullSecrets: []

git:
  # The configuration repository: ssh://git@host/path, git@host:path or https://host/path.
  url: ""
  branch: main
  # The environment at /ogc. Add others under settings.GitOps.Environments.
  environment: production
  # For SSH, a Secret with the keys ssh-key and known_hosts. For HTTPS, one with the key password, which holds a token.
  # Use "" for a public repository over HTTPS.
  existingSecret: honua-git

secrets:
  # A Secret with the key gossip.key: 32 random bytes in base64. Its optional key db-connection-string becomes
  # ${DB_CONNECTION_STRING}. Settings and data sources can refer to any key as ${file:/var/run/honua/secrets/KEY}.
  existingSecret: honua-secrets

tls:
  # The Secret with ca.crt, tls.crt and tls.key, which all nodes share. They reload it without a restart.
  # The certificate needs the DNS name server.honua.honua, and the usages server auth and client auth.
  secretName: honua-tls
  certManager:
    # Let cert-manager write that Secret. Otherwise it has to exist.
    enabled: false
    # Such as { kind: Issuer, name: vault }. The issuer must provide ca.crt. Anybody who can get a certificate from its CA can
    # join or administer the cluster, so do not share it. By default, the chart creates a CA in the Secret honua-ca.
    issuerRef: {}
    duration: 2160h
    # Further names of the admin API, such as that of a load balancer.
    extraDnsNames: []
    # Each of these users gets a client certificate with the role admin, in the Secret honua-admin-NAME.
    admins: [admin]

# Other node settings, as in docs/reference/configuration.md. They take precedence over the chart's, and a change restarts the
# pods. The schema refuses those that the pods' names, ports and volumes depend on, and literal secrets.
# Refer to secrets, as in: { GitOps: { Webhook: { Secret: "${file:/var/run/honua/secrets/webhook}" } } }
settings: {}

voters:
  # From 3 to 7. An even number tolerates no more failures than the odd number below it.
  # Lower it by one at a time, and run honua cluster remove after each step.
  replicas: 3
  # required: each voter needs a machine of its own. preferred: a machine's failure can cost the quorum.
  antiAffinity: required
  # Kubernetes refuses to change these after the installation.
  persistence:
    size: 20Gi
    # Defaults to the cluster's default StorageClass.
    storageClass: ""
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { cpu: "1", memory: 2Gi }
  # Replaces the affinity that spreads the pods across machines and zones.
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

# Read replicas serve layers, and never vote.
readers:
  # 0 leaves all requests to the voters. Ignored with autoscaling.
  replicas: 2
  # Needs metrics-server.
  autoscaling:
    enabled: false
    minReplicas: 2
    maxReplicas: 10
    targetCPUUtilizationPercentage: 70
  # The limit of each pod's temporary volume. One import may need 16 GiB.
  storageSize: 20Gi
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { cpu: "1", memory: 2Gi }
  # Replaces the affinity that spreads the pods across machines.
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

# The Service honua, which serves the layers on port 80.
service:
  type: ClusterIP
  annotations: {}

# The public host name, for the Ingress, the HTTPRoute and a public console.
host: ""

# The Ingress and the HTTPRoute expose the layers and webhooks, but neither /metrics nor /health.
ingress:
  enabled: false
  className: ""
  annotations: {}
  # The Secret with the certificate for the host. Use "" if TLS ends before the Ingress.
  tlsSecretName: honua-ingress-tls

# For the Gateway API.
httpRoute:
  enabled: false
  # Such as [{ name: public, namespace: gateways, sectionName: https }].
  parentRefs: []
  annotations: {}
  # Long enough for downloads. Use "" if your controller does not support timeouts.
  timeout: 16m

console:
  enabled: true
  # Serve the console at https://HOST/ui/. Otherwise it listens only inside each pod, on port 5080.
  public: false

# Scheduled backups. Set their interval and number under settings.Backup.
backups:
  s3:
    # Setting a bucket enables the uploads.
    bucket: ""
    prefix: ""
    # Such as https://minio.example.com:9000. Defaults to Amazon S3.
    endpoint: ""
    region: ""
    # A Secret with the keys access-key and secret-key. Without it, the platform's credentials apply: see serviceAccount.
    existingSecret: ""
  # A volume that all voters share. It needs ReadWriteMany, and outlives the release.
  volume:
    enabled: false
    size: 50Gi
    storageClass: ""
    # Use this claim instead of creating honua-backups.
    existingClaim: ""

networkPolicy:
  enabled: true
  # TCP ports that nodes may connect to: Git hosts, issuers and webhooks, PostgreSQL, mail servers, and receivers of traces.
  # DNS and the ports of git.url and backups.s3.endpoint are always allowed.
  egressPorts: [22, 443, 5432, 465, 587, 4317, 4318]
  # Further rules. By default, only the nodes and the namespace's pods with the label honua.io/admin=true reach the admin API.
  extraIngress: []
  extraEgress: []

# These need the Prometheus Operator.
prometheus:
  serviceMonitor:
    enabled: false
    interval: 15s
  rules:
    enabled: false
  # The labels by which Prometheus selects both, such as { release: kube-prometheus-stack }.
  labels: {}

serviceAccount:
  create: true
  name: honua
  # Such as eks.amazonaws.com/role-arn, for backups without keys.
  annotations: {}

# Leave runAsUser, runAsGroup and fsGroup to OpenShift, and allow the port of its DNS.
openshift: false

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  # Nodes read their Secrets through this group.
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
containerSecurityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# Labels of all objects and pods.
commonLabels: {}

# These apply to voters and read replicas alike.
podLabels: {}
podAnnotations: {}
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
