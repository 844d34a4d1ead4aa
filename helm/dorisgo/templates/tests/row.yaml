{{- $name := include "dorisgo.name" . }}
{{- $steps := list
  (list "sql" "-e" "CREATE DATABASE IF NOT EXISTS helm_test")
  (list "sql" "-e" "CREATE TABLE IF NOT EXISTS helm_test.t (id INT NOT NULL) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3")
  (list "sql" "-e" "INSERT INTO helm_test.t VALUES (1)")
  (list "sql" "-e" "SELECT COUNT(*) FROM helm_test.t")
  (list "sql" "-e" "DROP DATABASE helm_test FORCE")
  (list "cluster" "health") }}
{{- $login := list "-H" (printf "%s-fe" $name) }}
{{- if include "dorisgo.clientTLS" . }}{{ $login = append $login "--ssl-ca=/etc/dorisgo/tls/ca.crt" }}{{ end }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $pod := dict "root" . "component" "test" "values" (include "dorisgo.jobValues" . | fromYaml) "annotations" $hook }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  {{- include "dorisgo.podMetadata" $pod | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "dorisgo.podSpec" $pod | nindent 2 }}
  # Each step begins when the one before has succeeded; the last one is the container.
  {{- range $i, $args := $steps }}
  {{- if eq $i 0 }}
  initContainers:
  {{- else if eq $i (sub (len $steps) 1) }}
  containers:
  {{- end }}
    - name: step{{ $i }}
      {{- include "dorisgo.container" $pod | nindent 6 }}
      {{- include "dorisgo.client" $ | nindent 6 }}
      args: {{ concat $args $login | toJson }}
  {{- end }}
  {{- include "dorisgo.clientVolumes" . | nindent 2 }}
