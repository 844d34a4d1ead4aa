{{- $name := include "dorisgo.name" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "dorisgo.labels" . | nindent 4 }}
rules:
  # A node that is told to stop looks whether it is wanted back.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ $name }}-fe, {{ $name }}-be]
    verbs: [get]
  {{- if include "dorisgo.discoverZones" . }}
  # A node that starts finds its zone here, so the release needs no ClusterRole to read Nodes.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  {{- end }}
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
