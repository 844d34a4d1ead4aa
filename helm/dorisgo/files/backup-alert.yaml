# A job may run for its timeout, and the next one begins within the schedule's longest pause.
- alert: DorisgoScheduledBackupMissing
  # The range bridges a restart of the frontends, which would otherwise start the wait again.
  expr: time() - max(max_over_time(dorisgo_fe_backup_success_timestamp_seconds{CLUSTER}[1h])) > TIMEOUT
  for: PAUSE
  labels: {severity: warning}
  annotations: {summary: No backup has finished although CRONJOB was due, runbook: "docs/alerts.md#dorisgoscheduledbackupmissing"}
# kube-state-metrics sees at once that a job has not reached the cluster.
- alert: DorisgoScheduledBackupFailed
  expr: >-
    max(kube_job_status_start_time{namespace='NAMESPACE',job_name=~'CRONJOB-.+'} and on (namespace, job_name) kube_job_failed{condition='true'} == 1)
    > (max(kube_cronjob_status_last_successful_time{namespace='NAMESPACE',cronjob='CRONJOB'}) or vector(0))
  labels: {severity: warning}
  annotations: {summary: The last job of the CronJob CRONJOB has failed, runbook: "docs/alerts.md#dorisgoscheduledbackupfailed"}
