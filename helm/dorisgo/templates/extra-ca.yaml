{{- with (.Values.extraCA).pem }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "dorisgo.name" $ }}-extra-ca
  labels: {{- include "dorisgo.labels" $ | nindent 4 }}
data:
  pem.crt: {{ quote . }}
{{- end }}
