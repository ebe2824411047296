# Scraping and alerts, for clusters with the Prometheus Operator.
# The other files of this folder are generated from the chart, with these values on top of the base's.
prometheus:
  serviceMonitor: { enabled: true }
  rules: { enabled: true }
