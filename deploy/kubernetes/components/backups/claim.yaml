# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: honua-backups
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  # The voters stay Pending until a StorageClass with this mode binds the claim.
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 50Gi}
