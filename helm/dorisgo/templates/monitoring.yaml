{{- $name := include "dorisgo.name" . }}
{{- $job := printf "%s/%s" .Release.Namespace $name }}
{{- $series := printf "namespace='%s',service=~'%s-(fe|be)'" .Release.Namespace $name }}
{{- if .Values.monitoring.prometheusOperator }}
{{- range $role := list "fe" "be" }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}-{{ $role }}
  labels:
    {{- include "dorisgo.labels" $ | nindent 4 }}
    {{- with $.Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "dorisgo.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  endpoints:
    - port: http
      # As Doris' dashboard expects them.
      relabelings:
        - {targetLabel: job, replacement: {{ quote $job }}}
        - {targetLabel: group, replacement: {{ quote $role }}}
      {{- if and $.Values.tls.enabled (eq $role "be") }}
      scheme: https
      # It asks pods by address, which no certificate names.
      tlsConfig: {insecureSkipVerify: true}
      {{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels:
    {{- include "dorisgo.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    - name: {{ $name }}
      rules:
        {{- .Files.Get "files/alerts.yaml" | replace "CLUSTER" $series | nindent 8 }}
        {{- if (.Values.backup).schedule }}
        {{- $timeout := default 86400 .Values.backup.timeoutSeconds | int64 | toString }}
        {{- .Files.Get "files/backup-alert.yaml" | replace "TIMEOUT" $timeout | replace "PAUSE" (include "dorisgo.longestPause" .Values.backup.schedule) | replace "CLUSTER" $series | replace "NAMESPACE" .Release.Namespace | replace "CRONJOB" (printf "%s-backup" $name) | nindent 8 }}
        {{- end }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
{{- $dashboard := .Files.Get "files/dashboard.json" | replace "CLUSTER" $series | replace "TITLE" $job | mustFromJson }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels:
    {{- include "dorisgo.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  {{ $name }}.json: {{ set $dashboard "uid" (sha256sum $job | trunc 20) | toJson | quote }}
{{- end }}
