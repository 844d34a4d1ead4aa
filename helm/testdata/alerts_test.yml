# For promtool: two backends on one host.
rule_files: [alerts.yml, backup.yml]
tests:
- input_series:
  - {series: 'doris_fe_backend_alive{job="dorisgo",host="a",backend_id="1"}', values: 1x200}
  - {series: 'doris_fe_backend_alive{job="dorisgo",host="a",backend_id="2"}', values: 0x200}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoBackendDown"})', eval_time: 10m, exp_samples: [{value: 1}]}
# Of three backends one cannot be scraped, and one stops being a target.
- input_series:
  - {series: 'node_info{job="dorisgo",type="fe_node_num",state="total"}', values: 1x40}
  - {series: 'node_info{job="dorisgo",type="be_node_num",state="alive"}', values: 3x40}
  - {series: 'up{job="dorisgo",instance="fe",group="fe"}', values: 1x40}
  - {series: 'up{job="dorisgo",instance="a",group="be"}', values: 1x40}
  - {series: 'up{job="dorisgo",instance="b",group="be"}', values: 0x40}
  - {series: 'up{job="dorisgo",instance="c",group="be"}', values: 1x20 stale}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoBackendNotScraped",alertstate="firing"})', eval_time: 10m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoNodeNotWatched"})', eval_time: 10m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoNodeNotWatched",alertstate="firing"})', eval_time: 30m, exp_samples: [{value: 1}]}
# A WAL that is set aside for two hours, across an election.
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",instance="a",kind="wal_set_aside"}', values: 0x4 1x25 stale}
  - {series: 'dorisgo_fe_problems{job="dorisgo",instance="b",kind="wal_set_aside"}', values: _x32 1x90 0x20}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 3m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 31m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 120m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoWALSetAside"})', eval_time: 126m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="invisible"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoRowsNotVisible",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoRowsNotVisible"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="publish"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoRowsNotVisible",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoRowsNotVisible"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="link"}', values: 1x30 0x30}
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="disk"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoLinkOrDiskSick",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 2}]}
  - {expr: 'count(ALERTS{alertname="DorisgoLinkOrDiskSick"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="damaged_tablet"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoTabletDamaged",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoTabletDamaged"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="orphans"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoRecoveryUnfinished",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoRecoveryUnfinished"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="flush"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoCompactionFails",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoCompactionFails"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="compaction"}', values: 1x30 0x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoCompactionFails",alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoCompactionFails"})', eval_time: 35m, exp_samples: []}
- input_series:
  - {series: 'dorisgo_fe_group_takeovers_total{job="dorisgo"}', values: 0x9 2x50}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoWitnessTookOver",alertstate="firing"})', eval_time: 12m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoWitnessTookOver"})', eval_time: 30m, exp_samples: []}
# A witness that restarts costs a few loads; one that stays away costs all.
- input_series:
  - {series: 'dorisgo_be_group_commit_no_witness_total{job="dorisgo"}', values: 0x9 5x19 5+100x40}
  interval: 30s
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoNoWitness",alertstate="firing"})', eval_time: 11m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoNoWitness",alertstate="firing"})', eval_time: 25m, exp_samples: [{value: 1}]}
# Rows are late for a moment when a node restarts.
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="lag"}', values: 0x3 1 0x9 1x10}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoVisibilityLag",alertstate="firing"})', eval_time: 10m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoVisibilityLag",alertstate="firing"})', eval_time: 22m, exp_samples: [{value: 1}]}
# Retention fails for a few minutes when a backend restarts.
- input_series:
  - {series: 'dorisgo_fe_problems{job="dorisgo",kind="retention"}', values: 0x3 1x3 0x9 1x20}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoRetentionStopped",alertstate="firing"})', eval_time: 16m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoRetentionStopped",alertstate="firing"})', eval_time: 32m, exp_samples: [{value: 1}]}
# The next backup of a finishes; nobody repeats that of b. The test's clock begins at 0, so -172800 stands for no failure.
- input_series:
  - {series: 'dorisgo_fe_backup_failure_timestamp_seconds{job="dorisgo",db="a"}', values: 0x9 -172800x20}
  - {series: 'dorisgo_fe_backup_failure_timestamp_seconds{job="dorisgo",db="b"}', values: -171600x30}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoBackupFailed",alertstate="firing"})', eval_time: 5m, exp_samples: [{value: 2}]}
  - {expr: 'count(ALERTS{alertname="DorisgoBackupFailed",alertstate="firing"})', eval_time: 15m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoBackupFailed"})', eval_time: 25m, exp_samples: []}
# The first job runs and fails, the second succeeds, and the third fails.
- input_series:
  - {series: 'kube_job_status_start_time{namespace="NAMESPACE",job_name="CRONJOB-1"}', values: 1x40}
  - {series: 'kube_job_failed{namespace="NAMESPACE",job_name="CRONJOB-1",condition="true"}', values: _x5 1x35}
  - {series: 'kube_cronjob_status_last_successful_time{namespace="NAMESPACE",cronjob="CRONJOB"}', values: _x20 1200x20}
  - {series: 'kube_job_status_start_time{namespace="NAMESPACE",job_name="CRONJOB-3"}', values: _x28 1680x12}
  - {series: 'kube_job_failed{namespace="NAMESPACE",job_name="CRONJOB-3",condition="true"}', values: _x30 1x10}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupFailed"})', eval_time: 3m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupFailed",alertstate="firing"})', eval_time: 15m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupFailed"})', eval_time: 29m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupFailed",alertstate="firing"})', eval_time: 35m, exp_samples: [{value: 1}]}
# No backup has ever finished, one does after 15 minutes, and no other follows. The frontend restarts, and a DROP SNAPSHOT fails.
- input_series:
  - {series: 'dorisgo_fe_backup_success_timestamp_seconds{job="dorisgo"}', values: -172800x4 stale _ -172800x7 900x25}
  - {series: 'dorisgo_fe_drop_snapshot_failure_timestamp_seconds{job="dorisgo"}', values: -172800x14 900x25}
  interval: 1m
  promql_expr_test:
  - {expr: 'count(ALERTS{alertstate="firing",alertname=~".*(Backup|Snapshot).*"})', eval_time: 9m, exp_samples: []}
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupMissing",alertstate="firing"})', eval_time: 12m, exp_samples: [{value: 1}]}
  - {expr: 'count(ALERTS{alertname="DorisgoScheduledBackupMissing",alertstate="firing"})', eval_time: 29m, exp_samples: []}
  - {expr: 'count(ALERTS{alertstate="firing",alertname=~".*(Backup|Snapshot).*"})', eval_time: 35m, exp_samples: [{value: 2}]}
