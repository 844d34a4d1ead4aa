{{- /* helm upgrade --reuse-values brings no defaults for values that the old chart lacked. */ -}}
{{- $v := default dict .Values.backup }}
{{- if $v.schedule }}
{{- $name := include "dorisgo.name" . }}
{{- $timeout := default 86400 $v.timeoutSeconds | int64 }}
{{- $resources := dict "requests" (dict "cpu" "10m" "memory" "64Mi") "limits" (dict "memory" "256Mi") }}
{{- $args := list "backup" "rotate" "-H" (printf "%s-fe" $name) "--timeout" (printf "%ds" $timeout) }}
{{- with $v.keep }}{{ $args = append $args (printf "--keep=%d" (int64 .)) }}{{ end }}
{{- with $v.prefix }}{{ $args = append $args (printf "--prefix=%s" .) }}{{ end }}
{{- /* A certificate of the user's may lack the service's name, so the job relies on one only if it must. */}}
{{- $tls := and .Values.tls.enabled (or (not .Values.tls.existingSecret) (eq (toString (.Values.fe.config).require_secure_transport | lower) "true")) }}
{{- if $tls }}{{ $args = append $args "--ssl-ca=/etc/dorisgo/tls/ca.crt" }}{{ end }}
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
        metadata:
          labels:
            {{- include "dorisgo.selector" . | nindent 12 }}
            app.kubernetes.io/component: backup
          {{- with $v.podAnnotations }}
          annotations: {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext: {{- include "dorisgo.podSecurity" . | nindent 12 }}
          {{- with .Values.image.pullSecrets }}
          imagePullSecrets: {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with $v.scheduling }}
          {{- toYaml . | nindent 10 }}
          {{- end }}
          containers:
            - name: backup
              image: {{ include "dorisgo.image" . }}
              imagePullPolicy: {{ .Values.image.pullPolicy }}
              args: {{ concat $args (list "--" $repository) (default list $v.databases) | toJson }}
              env:
                - name: DORISGO_PASSWORD
                  valueFrom: {secretKeyRef: {name: {{ include "dorisgo.secret" . }}, key: root-password}}
              resources: {{- hasKey $v "resources" | ternary $v.resources $resources | default dict | toYaml | nindent 16 }}
              securityContext: {{- include "dorisgo.restricted" . | nindent 16 }}
          {{- if $tls }}
              volumeMounts:
                - {name: tls, mountPath: /etc/dorisgo/tls}
          volumes:
            - name: tls
              secret: {secretName: {{ include "dorisgo.tlsSecret" . }}, items: [{key: ca.crt, path: ca.crt}]}
          {{- end }}
{{- end }}
