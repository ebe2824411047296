# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  rules:
  - host: "honua.example.com"
    http:
      paths:
      - path: /ogc
        pathType: Prefix
        backend: {service: {name: honua, port: {name: http}}}
      - path: /v1/ogc
        pathType: Prefix
        backend: {service: {name: honua, port: {name: http}}}
      - path: /environments
        pathType: Prefix
        backend: {service: {name: honua, port: {name: http}}}
      - path: /ui/static
        pathType: Prefix
        backend: {service: {name: honua, port: {name: http}}}
      - path: /webhooks
        pathType: Prefix
        backend: {service: {name: honua, port: {name: http}}}
  tls:
  - hosts: ["honua.example.com"]
    secretName: "honua-ingress-tls"
