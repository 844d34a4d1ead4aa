{{/* A secret that outlives the release, as the volumes do. Argo CD must not prune one that the job has made. */}}
{{- define "dorisgo.keptSecret" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .name }}
  labels: {{- include "dorisgo.labels" .root | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
type: {{ .type }}
data: {{- toYaml .data | nindent 2 }}
{{- end }}

{{/* The job that generates .secrets unless they exist. Argo CD runs the job first, and so before it could prune the secrets of an older chart. */}}
{{- define "dorisgo.secretsJob" -}}
{{- $name := printf "%s-secrets" (include "dorisgo.name" .root) }}
{{- $metadata := dict "name" $name "labels" (include "dorisgo.labels" .root | fromYaml) "annotations" (dict "argocd.argoproj.io/hook" "PreSync") }}
{{- $pod := include "dorisgo.secretsPod" (merge (dict "name" $name) .) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- range .secrets }}
      - {{ .metadata.name }}
      {{- end }}
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .root.Release.Namespace }}}
---
# What the job is to store. It may hold auth.rootPassword or auth.clusterToken.
apiVersion: v1
kind: Secret
metadata: {{- merge (dict "name" (printf "%s-job-input" $name)) $metadata | toYaml | nindent 2 }}
data:
  secrets.json: {{ toJson .secrets | b64enc }}
---
# Kubernetes neither changes a job nor runs it again, so other values give it another name.
apiVersion: batch/v1
kind: Job
metadata: {{- merge (dict "name" (print $name "-" (list $pod .secrets | toJson | sha256sum | trunc 6))) $metadata | toYaml | nindent 2 }}
spec:
  ttlSecondsAfterFinished: 600
  template: {{- $pod | nindent 4 }}
{{- end }}

{{- define "dorisgo.secretsPod" -}}
{{- $pod := dict "root" .root "component" "secrets" "values" (include "dorisgo.jobValues" .root | fromYaml) -}}
metadata: {{- include "dorisgo.podMetadata" $pod | nindent 2 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ .name }}
  {{- include "dorisgo.podSpec" $pod | nindent 2 }}
  containers:
    - name: secrets
      {{- include "dorisgo.container" $pod | nindent 6 }}
      args: {{ concat (list "ensure-secrets" "/input/secrets.json") .hosts | toJson }}
      volumeMounts:
        - {name: input, mountPath: /input}
  volumes:
    - name: input
      secret: {secretName: {{ .name }}-job-input}
{{- end }}
