{{- $name := include "dorisgo.name" . }}
{{- $hosts := list "localhost" }}
{{- range $host := list (printf "%s-fe" $name) (printf "%s-be" $name) (printf "*.%s-fe-nodes" $name) (printf "*.%s-be-nodes" $name) }}
{{- $hosts = concat $hosts (list $host (printf "%s.%s" $host $.Release.Namespace) (printf "%s.%s.svc" $host $.Release.Namespace)) }}
{{- end }}
{{- /*
helm template sees no cluster, not even an empty list. Each rendering would overwrite the stored secrets
with new ones, so a job in the cluster generates them instead.
*/}}
{{- $forJob := list }}

{{- if not .Values.auth.existingSecret }}
{{- $old := dig "data" (dict) (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- $data := dict }}
{{- range $key, $given := dict "cluster-token" .Values.auth.clusterToken "root-password" .Values.auth.rootPassword }}
{{- if $given }}{{ $_ := set $data $key (b64enc $given) }}
{{- else if or $old (lookup "v1" "Secret" $.Release.Namespace "") }}{{ $_ := set $data $key (get $old $key | default (randAlphaNum 32 | b64enc)) }}
{{- end }}
{{- end }}
{{- $secret := include "dorisgo.keptSecret" (dict "root" . "name" $name "type" "Opaque" "data" $data) }}
{{- if eq (len $data) 2 }}
{{ $secret }}
{{- else }}{{ $forJob = append $forJob (fromYaml $secret) }}
{{- end }}
{{- end }}

{{- if and .Values.tls.enabled (not .Values.tls.existingSecret) }}
{{- $data := dig "data" (dict) (lookup "v1" "Secret" .Release.Namespace (include "dorisgo.tlsSecret" .)) }}
{{- if and (not $data) (lookup "v1" "Secret" .Release.Namespace "") }}
{{- $ca := genCA (printf "%s authority" $name) 3650 }}
{{- $cert := genSignedCert (printf "%s-fe" $name | trunc 64) nil $hosts 3650 $ca }}
{{- $data = dict "tls.crt" (b64enc $cert.Cert) "tls.key" (b64enc $cert.Key) "ca.crt" (b64enc $ca.Cert) }}
{{- end }}
{{- $secret := include "dorisgo.keptSecret" (dict "root" . "name" (include "dorisgo.tlsSecret" .) "type" "kubernetes.io/tls" "data" $data) }}
{{- if $data }}
---
{{ $secret }}
{{- else }}{{ $forJob = append $forJob (fromYaml $secret) }}
{{- end }}
{{- end }}

{{- if $forJob }}
{{ include "dorisgo.secretsJob" (dict "root" . "secrets" $forJob "hosts" $hosts) }}
{{- end }}
