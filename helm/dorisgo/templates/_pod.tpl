{{/*
What all pods share. The argument has the chart's context as root, the pod's component, and as values its
podLabels, podAnnotations, scheduling and resources. It may also have annotations of the chart's own.
*/}}
{{- define "dorisgo.podMetadata" -}}
labels: {{- merge (include "dorisgo.selector" .root | fromYaml) (dict "app.kubernetes.io/component" .component) (default dict .values.podLabels) | toYaml | nindent 2 }}
{{- with merge (dict) (default dict .annotations) (default dict .values.podAnnotations) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "dorisgo.podSpec" -}}
{{- /* helm upgrade --reuse-values may bring no value podSecurityContext. */}}
{{- $ids := dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 }}
{{- if hasKey .root.Values "podSecurityContext" }}{{ $ids = .root.Values.podSecurityContext }}{{ end -}}
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- range $key, $id := $ids }}
  {{- if not (kindIs "invalid" $id) }}
  {{ $key }}: {{ int64 $id }}
  {{- end }}
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .values.scheduling }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "dorisgo.container" -}}
image: {{ include "dorisgo.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
resources: {{- default dict .values.resources | toYaml | nindent 2 }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The values of the pods that test the release and generate its secrets. The frontends' affinity might keep them off every machine. */}}
{{- define "dorisgo.jobValues" -}}
{{- $scheduling := pick (default dict .Values.fe.scheduling) "nodeSelector" "tolerations" }}
{{- merge (dict "scheduling" $scheduling) (default dict .Values.jobs) | toYaml }}
{{- end }}

{{/* Not empty if the chart's own clients use TLS. A certificate of the user's may lack the service's name, so they rely on one only if they must. */}}
{{- define "dorisgo.clientTLS" -}}
{{- if and .Values.tls.enabled (or (not .Values.tls.existingSecret) (eq (toString (.Values.fe.config).require_secure_transport | lower) "true")) }}true{{ end }}
{{- end }}

{{/* What a container needs to log in as root, and the volumes of its pod. */}}
{{- define "dorisgo.client" -}}
env:
  - name: DORISGO_PASSWORD
    valueFrom: {secretKeyRef: {name: {{ include "dorisgo.secret" . }}, key: root-password}}
{{- if include "dorisgo.clientTLS" . }}
volumeMounts:
  - {name: tls, mountPath: /etc/dorisgo/tls}
{{- end }}
{{- end }}

{{- define "dorisgo.clientVolumes" -}}
{{- if include "dorisgo.clientTLS" . -}}
volumes:
  - name: tls
    secret: {secretName: {{ include "dorisgo.tlsSecret" . }}, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
{{- end }}
