# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "honua"
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
# A node does not use the Kubernetes API.
automountServiceAccountToken: false
