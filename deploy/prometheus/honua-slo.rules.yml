# Service level objectives of OGC API Features, and alerts on how fast their error budgets burn, in the manner of
# the SRE workbook (chapter 5, multiwindow, multi-burn-rate): a page when a month's budget would be gone in two
# days, a ticket when it would be gone in five. The objectives:
#
#   availability   99.9 % of the requests are not answered with a 5xx
#   latency        99 % of the requests are answered within 500 ms
#
# Requests are counted by the node that answers them, so these rules sum over the nodes.
groups:
  - name: honua-slo-records
    rules:
      - record: job:honua_ogc_errors:ratio_rate5m
        expr: |-
          (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[5m])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m])) * 0)
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m]))
      - record: job:honua_ogc_errors:ratio_rate30m
        expr: |-
          (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[30m])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m])) * 0)
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m]))
      - record: job:honua_ogc_errors:ratio_rate1h
        expr: |-
          (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[1h])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h])) * 0)
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h]))
      - record: job:honua_ogc_errors:ratio_rate6h
        expr: |-
          (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[6h])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h])) * 0)
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h]))
      - record: job:honua_ogc_slow:ratio_rate5m
        expr: |-
          1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[5m]))
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m]))
      - record: job:honua_ogc_slow:ratio_rate30m
        expr: |-
          1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[30m]))
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m]))
      - record: job:honua_ogc_slow:ratio_rate1h
        expr: |-
          1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[1h]))
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h]))
      - record: job:honua_ogc_slow:ratio_rate6h
        expr: |-
          1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[6h]))
            / sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h]))

  - name: honua-slo
    rules:
      - alert: HonuaAvailabilityBurnsFast
        expr: job:honua_ogc_errors:ratio_rate1h > 14.4 * 0.001 and job:honua_ogc_errors:ratio_rate5m > 14.4 * 0.001
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: requests fail, the month's error budget is gone in two days"
          description: "{{ $value | humanizePercentage }} of the requests of the last hour were answered with a 5xx"
          remedy: "honua status; honua environment drift ENV names layers that cannot be served"

      - alert: HonuaAvailabilityBurnsSlowly
        expr: job:honua_ogc_errors:ratio_rate6h > 6 * 0.001 and job:honua_ogc_errors:ratio_rate30m > 6 * 0.001
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: requests fail, the month's error budget is gone in five days"
          description: "{{ $value | humanizePercentage }} of the requests of the last six hours were answered with a 5xx"
          remedy: "honua status; honua environment drift ENV names layers that cannot be served"

      - alert: HonuaLatencyBurnsFast
        expr: job:honua_ogc_slow:ratio_rate1h > 14.4 * 0.01 and job:honua_ogc_slow:ratio_rate5m > 14.4 * 0.01
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }}: requests are slow, the month's budget is gone in two days"
          description: "{{ $value | humanizePercentage }} of the requests of the last hour took more than 500 ms"
          remedy: "the data sources, or too few nodes: see docs/operations/scaling.md#overload"

      - alert: HonuaLatencyBurnsSlowly
        expr: job:honua_ogc_slow:ratio_rate6h > 6 * 0.01 and job:honua_ogc_slow:ratio_rate30m > 6 * 0.01
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }}: requests are slow, the month's budget is gone in five days"
          description: "{{ $value | humanizePercentage }} of the requests of the last six hours took more than 500 ms"
          remedy: "the data sources, or too few nodes: see docs/operations/scaling.md#overload"
