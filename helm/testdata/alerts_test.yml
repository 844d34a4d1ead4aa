# For promtool: two backends on one host, and a pod that starts with a damaged WAL.
rule_files: [alerts.yml]
tests:
- input_series:
  - {series: 'doris_fe_backend_alive{job="dorisgo",host="a",backend_id="1"}', values: 1x200}
  - {series: 'doris_fe_backend_alive{job="dorisgo",host="a",backend_id="2"}', values: 0x200}
  - {series: 'doris_be_wal_quarantined_total{job="dorisgo",instance="new"}', values: _x5 1x200}
  - {series: 'doris_be_wal_quarantined_total{job="dorisgo",instance="ok"}', values: 0x200}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoBackendDown"})', eval_time: 10m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 10m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 80m, exp_samples: []}
