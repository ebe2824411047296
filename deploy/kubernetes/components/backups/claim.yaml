apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: honua-backups
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  # If the default StorageClass lacks this mode, patch storageClassName. The voters stay Pending until the claim is bound.
  accessModes: [ReadWriteMany]
  resources:
    requests: { storage: 50Gi }
