{{/* The name that all objects begin with. A StatefulSet's may have 52 characters, as its pods carry it in a label with a hash. */}}
{{- define "dorisgo.name" -}}
{{- $name := .Release.Name }}
{{- if not (contains "dorisgo" $name) }}{{ $name = printf "%s-dorisgo" $name }}{{ end }}
{{- default $name .Values.fullnameOverride | trunc 45 | trimSuffix "-" }}
{{- end }}

{{/* What an object is selected by: it never changes. */}}
{{- define "dorisgo.selector" -}}
app.kubernetes.io/name: dorisgo
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "dorisgo.labels" -}}
{{ include "dorisgo.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
helm.sh/chart: dorisgo-{{ .Chart.Version }}
{{- end }}

{{- define "dorisgo.image" -}}
{{- $tag := default "latest" .Values.image.tag }}
{{- .Values.image.repository }}:{{ if kindIs "float64" $tag }}{{ int64 $tag }}{{ else }}{{ $tag }}{{ end }}
{{- end }}

{{- define "dorisgo.secret" -}}
{{ default (include "dorisgo.name" .) .Values.auth.existingSecret }}
{{- end }}

{{- define "dorisgo.tlsSecret" -}}
{{ default (printf "%s-tls" (include "dorisgo.name" .)) .Values.tls.existingSecret }}
{{- end }}

{{/* A role's port for Arrow Flight SQL, or nothing. helm upgrade --reuse-values may bring no value flight. */}}
{{- define "dorisgo.flightPort" -}}
{{- if (.root.Values.flight).enabled }}{{ ternary 8070 8050 (eq .role "fe") }}{{ end }}
{{- end }}

{{/* Not empty if the nodes ask Kubernetes for their zones. helm upgrade --reuse-values may bring no value discoverZones. */}}
{{- define "dorisgo.discoverZones" -}}
{{- if kindIs "bool" .Values.discoverZones }}{{ if .Values.discoverZones }}true{{ end }}
{{- else if not (include "dorisgo.limitedInstaller" .) }}true{{ end }}
{{- end }}

{{/*
The Role of an installer who could not grant the look-up of zones: one that may create Roles, but not list EndpointSlices.
A chart cannot ask for its installer's permissions, so any such Role in the namespace counts, unless the release has the grant already.
*/}}
{{- define "dorisgo.limitedInstaller" -}}
{{- $limited := "" }}{{ $granted := false }}
{{- range (lookup "rbac.authorization.k8s.io/v1" "Role" .Release.Namespace "").items }}
{{- $installs := include "dorisgo.allows" (list . "rbac.authorization.k8s.io" "roles" "create") }}
{{- $grants := or (include "dorisgo.allows" (list . "discovery.k8s.io" "endpointslices" "list")) (include "dorisgo.allows" (list . "rbac.authorization.k8s.io" "roles" "escalate")) }}
{{- if and $installs (not $grants) }}{{ $limited = .metadata.name }}{{ end }}
{{- if and $grants (eq .metadata.name (include "dorisgo.name" $)) }}{{ $granted = true }}{{ end }}
{{- end }}
{{- if not $granted }}{{ $limited }}{{ end }}
{{- end }}

{{/* Not empty if a Role allows something. The arguments are the Role, an API group, a resource and a verb. */}}
{{- define "dorisgo.allows" -}}
{{- range (first .).rules }}
{{- $all := true }}
{{- range $i, $names := list .apiGroups .resources .verbs }}
{{- $all = and $all (or (has "*" $names) (has (index (rest $) $i) $names)) }}
{{- end }}
{{- if $all }}true{{ end }}
{{- end }}
{{- end }}

{{/* The bytes of a quantity. Kubernetes stores 1024Gi as 1Ti, and 0.1Gi as 107374182400m. */}}
{{- define "dorisgo.bytes" -}}
{{- $units := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 }}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- mulf (toString . | trimSuffix $unit) (get $units $unit | default 1) | ceil | printf "%.15g" }}
{{- end }}

{{/* The keys of a role's configuration file that the chart sets itself, as YAML. */}}
{{- define "dorisgo.ownConfig" -}}
{{- $name := include "dorisgo.name" .root }}
advertise_host: {{ printf "${POD_NAME}.%s-%s-nodes.%s.svc" $name .role .root.Release.Namespace }}
frontends: {{ printf "%s-fe-nodes.%s.svc:9020" $name .root.Release.Namespace }}
cluster_token_file: /etc/dorisgo/secret/cluster-token
in_stateful_set: true
machine: ${NODE_NAME}
{{- if include "dorisgo.discoverZones" .root }}
zone_service: {{ $name }}-{{ .role }}-nodes
zone_cache_file: /disks/0/zone
{{- end }}
{{- if (.root.Values.auditLog).enabled }}
audit_log_to_stdout: true
{{- end }}
{{- if eq .role "fe" }}
frontends_expected: {{ max 1 .root.Values.fe.replicas }}
initial_root_password_file: /etc/dorisgo/secret/root-password
meta_dir: /disks/0/meta
http_port: 8030
https_port: 8050
query_port: 9030
rpc_port: 9020
edit_log_port: 9010
fe_gossip_port: 9011
{{- else }}
{{- $dirs := list }}
{{- range $i, $_ := .root.Values.be.disks }}{{ $dirs = append $dirs (printf "/disks/%d/storage" $i) }}{{ end }}
storage_root_path: {{ join ";" $dirs }}
webserver_port: 8040
be_port: 9060
be_gossip_port: 9061
heartbeat_service_port: 9050
{{- end }}
{{- with include "dorisgo.flightPort" . }}
arrow_flight_sql_port: {{ . }}
{{- end }}
{{- if .root.Values.tls.enabled }}
enable_https: true
ssl_certificate_path: /etc/dorisgo/tls/tls.crt
ssl_private_key_path: /etc/dorisgo/tls/tls.key
{{- if eq .role "fe" }}
enable_ssl: true
{{- end }}
{{- end }}
{{- end }}

{{/* fe.conf or be.conf: the chart's keys, its defaults, and yours over these. */}}
{{- define "dorisgo.config" -}}
{{- $own := include "dorisgo.ownConfig" . | fromYaml }}
{{- $given := (index .root.Values .role).config }}
{{- range $key, $_ := $given }}
{{- if eq $key "arrow_flight_sql_port" }}{{ fail (printf "%s.config.%s: set flight.enabled instead, which also opens the port" $.role $key) }}{{ end }}
{{- if hasKey $own $key }}{{ fail (printf "%s.config.%s: the chart sets this key itself; remove yours" $.role $key) }}{{ end }}
{{- end }}
{{- $defaults := dict }}
{{- if eq .role "fe" }}
{{- $_ := set $defaults "default_replication_num" (min 3 (max 1 .root.Values.be.replicas)) }}
{{- end }}
{{- range $key, $value := merge (dict) $own $given $defaults }}
{{- if kindIs "float64" $value }}{{ if eq $value (floor $value) }}{{ $value = int64 $value }}{{ end }}{{ end }}
{{ $key }} = {{ $value }}
{{- end }}
{{- end }}

{{- /* An upper bound of the time between two runs of a cron schedule, from the coarsest field that it restricts. */}}
{{- define "dorisgo.longestPause" -}}
{{- if regexMatch `^\s*(@(hourly|daily|midnight)|\S+\s+\S+(\s+[*?]){3})\s*$` . }}1d
{{- else if regexMatch `^\s*(@weekly|\S+\s+\S+(\s+[*?]){2}\s+\S+)\s*$` . }}7d
{{- else if regexMatch `^\s*(@monthly|(\S+\s+){3}[*?]\s+\S+)\s*$` . }}{{ if regexMatch `^\s*(\S+\s+){2}(29|30|31)` . }}62d{{ else }}31d{{ end }}
{{- else }}366d
{{- end }}
{{- end }}
