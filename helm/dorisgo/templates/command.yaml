{{- /* One command on the disks of a node that is stopped; docs/kubernetes.md, "When a majority of the frontends is lost". */ -}}
{{- with .Values.command }}
{{- if .node }}
{{- $name := include "dorisgo.name" $ }}
{{- $role := splitList "-" .node | first }}
{{- $v := index $.Values $role }}
{{- $disks := ternary (list $.Values.fe.disk) $.Values.be.disks (eq $role "fe") }}
{{- /* The node's annotations might ask for a sidecar, with which the pod would never end. */}}
{{- $pod := dict "root" $ "component" "command" "values" (omit $v "podAnnotations") }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-command
  {{- include "dorisgo.podMetadata" $pod | nindent 2 }}
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- include "dorisgo.podSpec" $pod | nindent 2 }}
  containers:
    - name: command
      {{- include "dorisgo.container" $pod | nindent 6 }}
      args: {{ toJson .args }}
      env:
        - {name: POD_NAME, value: {{ $name }}-{{ .node }}}
        - name: NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        {{- with $v.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumeMounts:
        - {name: conf, mountPath: /etc/dorisgo/conf}
        - {name: secret, mountPath: /etc/dorisgo/secret}
        {{- range $i, $_ := $disks }}
        - {name: disk{{ $i }}, mountPath: /disks/{{ $i }}}
        {{- end }}
        {{- with $v.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: conf
      configMap: {name: {{ $name }}-{{ $role }}}
    - name: secret
      secret: {secretName: {{ include "dorisgo.secret" $ }}, defaultMode: 0440}
    {{- range $i, $_ := $disks }}
    - name: disk{{ $i }}
      persistentVolumeClaim: {claimName: disk{{ $i }}-{{ $name }}-{{ $.Values.command.node }}}
    {{- end }}
    {{- with $v.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
