{{- $ports := dict
  "fe" (list (dict "name" "mysql" "port" 9030) (dict "name" "http" "port" 8030))
  "be" (list (dict "name" "http" "port" 8040)) }}
{{- if .Values.tls.enabled }}{{ $_ := set $ports "fe" (append $ports.fe (dict "name" "https" "port" 8050)) }}{{ end }}
{{- range $role := list "fe" "be" }}
{{- $service := (index $.Values $role).service }}
---
# The address for clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dorisgo.name" $ }}-{{ $role }}
  labels:
    {{- include "dorisgo.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  {{- with $service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $service.type }}
  selector:
    {{- include "dorisgo.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  ports:
    {{- range get $ports $role }}
    - {name: {{ .name }}, port: {{ .port }}, targetPort: {{ .name }}}
    {{- end }}
    {{- with include "dorisgo.flightPort" (dict "root" $ "role" $role) }}
    - {name: flight, port: {{ . }}, targetPort: flight}
    {{- end }}
---
# The names of the nodes. They find each other before they are ready, and stay reachable
# while they stop.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "dorisgo.name" $ }}-{{ $role }}-nodes
  labels: {{- include "dorisgo.labels" $ | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "dorisgo.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
  ports:
    - {name: rpc, port: {{ ternary 9020 9060 (eq $role "fe") }}, targetPort: rpc}
{{- end }}
