# The values of the chart in deploy/helm/honua from which the other files of this folder are generated.
git:
  url: ssh://git@git.example.com/your-org/honua-config.git
readers:
  autoscaling: { enabled: true }
host: honua.example.com
ingress: { enabled: true }
# An overlay can change single settings with a ConfigMap of this name.
extraEnvFrom:
  - configMapRef: { name: honua-environment, optional: true }
