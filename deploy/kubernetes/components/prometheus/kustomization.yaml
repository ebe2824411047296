# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
- prometheusrule.yaml
- servicemonitor.yaml
