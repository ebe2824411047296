# Turns the saved pod of a voter into one that runs honua cluster recover on its volume, and exits.
# See docs/operations/install-kubernetes.md#recover-the-cluster.
metadata:
  # Without these, no Service sends requests to the pod, and no StatefulSet deletes it.
  labels: null
  ownerReferences: null
spec:
  restartPolicy: Never
  containers:
    - name: honua
      args: [cluster, recover, --config, /etc/honua/appsettings.Production.json, --yes]
      startupProbe: null
      livenessProbe: null
      readinessProbe: null
