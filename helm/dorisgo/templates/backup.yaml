{{- /* helm upgrade --reuse-values brings no defaults for values that the old chart lacked. */ -}}
{{- $v := default dict .Values.backup | deepCopy }}
{{- if $v.schedule }}
{{- $name := include "dorisgo.name" . }}
{{- $timeout := default 86400 $v.timeoutSeconds | int64 }}
{{- $resources := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "memory" "256Mi") }}
{{- if not (hasKey $v "resources") }}{{ $_ := set $v "resources" $resources }}{{ end }}
{{- $pod := dict "root" . "component" "backup" "values" $v }}
{{- $args := list "backup" "rotate" "-H" (printf "%s-fe" $name) "--timeout" (printf "%ds" $timeout) }}
{{- with $v.keep }}{{ $args = append $args (printf "--keep=%d" (int64 .)) }}{{ end }}
{{- with $v.prefix }}{{ $args = append $args (printf "--prefix=%s" .) }}{{ end }}
{{- if include "dorisgo.clientTLS" . }}{{ $args = append $args "--ssl-ca=/etc/dorisgo/tls/ca.crt" }}{{ end }}
{{- $repository := required "backup.schedule needs backup.repository: give the name that CREATE REPOSITORY has set up" $v.repository }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
spec:
  schedule: {{ quote $v.schedule }}
  timeZone: {{ default "Etc/UTC" $v.timeZone | quote }}
  concurrencyPolicy: Forbid
  # The alert DorisgoScheduledBackupFailed reads the last failed job. Three are kept, so that failed manual runs do not push it out.
  failedJobsHistoryLimit: 3
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      # The cluster repeats a backup by itself. A second pod would save the other databases again, and push out their older snapshots.
      backoffLimit: 0
      activeDeadlineSeconds: {{ $timeout }}
      template:
        metadata: {{- include "dorisgo.podMetadata" $pod | nindent 10 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "dorisgo.podSpec" $pod | nindent 10 }}
          containers:
            - name: backup
              {{- include "dorisgo.container" $pod | nindent 14 }}
              {{- include "dorisgo.client" . | nindent 14 }}
              args: {{ concat $args (list "--" $repository) (default list $v.databases) | toJson }}
          {{- include "dorisgo.clientVolumes" . | nindent 10 }}
{{- end }}
