# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: honua
spec:
  template:
    spec:
      containers:
      - env:
        - name: Backup__Directory
          value: /var/backups/honua
        name: honua
        volumeMounts:
        - mountPath: /var/backups/honua
          name: backups
      volumes:
      - name: backups
        persistentVolumeClaim:
          claimName: honua-backups
