# kube-state-metrics also sees a job that never reaches the cluster, or cannot delete old snapshots.
- alert: DorisgoScheduledBackupFailed
  expr: >-
    max(kube_job_status_start_time{namespace='NAMESPACE',job_name=~'CRONJOB-.+'} and on (namespace, job_name) kube_job_failed{condition='true'} == 1)
    > (max(kube_cronjob_status_last_successful_time{namespace='NAMESPACE',cronjob='CRONJOB'}) or vector(0))
  labels: {severity: warning}
  annotations: {summary: The last job of the CronJob CRONJOB has failed, runbook: "docs/alerts.md#dorisgoscheduledbackupfailed"}
