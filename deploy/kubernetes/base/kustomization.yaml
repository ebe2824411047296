# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- configmap.yaml
- disruption.yaml
- ingress.yaml
- networkpolicy.yaml
- readers.yaml
- serviceaccount.yaml
- services.yaml
- statefulset.yaml
