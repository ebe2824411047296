# Each alert on an error budget has a test in which it fires, and one in which
# it does not.
rule_files: [../honua-slo.rules.yml]
evaluation_interval: 1m

tests:
  - name: HonuaAvailabilityBurnsFast fires
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+95x120'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="500"}', values: '0+5x120'}
    alert_rule_test:
      - alertname: HonuaAvailabilityBurnsFast
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua'}
            exp_annotations:
              summary: 'honua: requests fail, the month''s error budget is gone in two days'
              description: '5% of the requests of the last hour were answered with a 5xx'
              remedy: 'honua status; honua environment drift ENV names layers that cannot be served'

  - name: HonuaAvailabilityBurnsFast does not fire, no errors at all
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+100x120'}
    alert_rule_test:
      - alertname: HonuaAvailabilityBurnsFast
        eval_time: 100m
        exp_alerts: []

  - name: HonuaAvailabilityBurnsSlowly fires
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+99x500'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="500"}', values: '0+1x500'}
    alert_rule_test:
      - alertname: HonuaAvailabilityBurnsSlowly
        eval_time: 450m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua'}
            exp_annotations:
              summary: 'honua: requests fail, the month''s error budget is gone in five days'
              description: '1% of the requests of the last six hours were answered with a 5xx'
              remedy: 'honua status; honua environment drift ENV names layers that cannot be served'

  - name: HonuaAvailabilityBurnsSlowly does not fire, an incident that is over
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+99x60 5940+100x440'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="500"}', values: '0+1x60 60x440'}
    alert_rule_test:
      - alertname: HonuaAvailabilityBurnsSlowly
        eval_time: 450m
        exp_alerts: []

  - name: HonuaLatencyBurnsFast fires
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_bucket{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200",le="0.5"}', values: '0+80x500'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+100x500'}
    alert_rule_test:
      - alertname: HonuaLatencyBurnsFast
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua'}
            exp_annotations:
              summary: 'honua: requests are slow, the month''s budget is gone in two days'
              description: '20% of the requests of the last hour took more than 500 ms'
              remedy: 'the data sources, or too few nodes: see docs/operations/scaling.md#overload'

  - name: HonuaLatencyBurnsFast does not fire, one request of a hundred
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_bucket{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200",le="0.5"}', values: '0+99x500'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+100x500'}
    alert_rule_test:
      - alertname: HonuaLatencyBurnsFast
        eval_time: 100m
        exp_alerts: []

  - name: HonuaLatencyBurnsSlowly fires
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_bucket{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200",le="0.5"}', values: '0+90x500'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+100x500'}
    alert_rule_test:
      - alertname: HonuaLatencyBurnsSlowly
        eval_time: 450m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua'}
            exp_annotations:
              summary: 'honua: requests are slow, the month''s budget is gone in five days'
              description: '10% of the requests of the last six hours took more than 500 ms'
              remedy: 'the data sources, or too few nodes: see docs/operations/scaling.md#overload'

  - name: HonuaLatencyBurnsSlowly does not fire, one request of a hundred
    interval: 1m
    input_series:
      - {series: 'honua_ogc_request_duration_seconds_bucket{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200",le="0.5"}', values: '0+99x500'}
      - {series: 'honua_ogc_request_duration_seconds_count{job="honua",instance="node1:5000",route="items",method="GET",environment="production",status="200"}', values: '0+100x500'}
    alert_rule_test:
      - alertname: HonuaLatencyBurnsSlowly
        eval_time: 450m
        exp_alerts: []
