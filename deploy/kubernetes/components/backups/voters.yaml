apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: honua
spec:
  template:
    spec:
      containers:
        - name: honua
          env:
            - { name: Backup__Directory, value: /var/backups/honua }
          volumeMounts:
            - { name: backups, mountPath: /var/backups/honua }
      volumes:
        - name: backups
          persistentVolumeClaim: { claimName: honua-backups }
