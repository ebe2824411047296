# Makes OGC API Features and webhooks reachable from outside, but not /metrics
# and /health.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: honua
spec:
  rules:
    - host: honua.example.com
      http:
        paths:
          - path: /ogc
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
          - path: /v1/ogc # for clients of a Honua.Server
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
          - path: /environments
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
          - path: /ui/static # the styles and scripts of the layers' pages
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
          - path: /webhooks
            pathType: Prefix
            backend: { service: { name: honua, port: { name: http } } }
  tls:
    - hosts: [honua.example.com]
      secretName: honua-ingress-tls
