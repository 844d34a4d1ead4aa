{{- $name := include "dorisgo.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
---
# A node that is told to stop looks whether it is wanted back.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}-fe, {{ $name }}-be]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "dorisgo.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The nodes among themselves.
    - from:
        - podSelector:
            matchLabels: {{- include "dorisgo.selector" . | nindent 14 }}
    # Clients.
    - ports:
        {{- range ternary (list "mysql" "http" "https") (list "mysql" "http") .Values.tls.enabled }}
        - port: {{ . }}
        {{- end }}
        {{- if (.Values.flight).enabled }}
        - port: flight
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
