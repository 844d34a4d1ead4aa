{{- $name := include "dorisgo.name" . }}
{{- $tls := .Values.tls.enabled }}
{{- /* helm upgrade --reuse-values brings no defaults for values that the old chart lacked. */}}
{{- $ca := default dict .Values.extraCA }}
{{- $hasCA := or $ca.pem $ca.existingSecret }}
{{- range $role := list "fe" "be" }}
{{- $v := index $.Values $role | deepCopy }}
{{- $disks := ternary (list $v.disk) $v.disks (eq $role "fe") }}
{{- /* Only a frontend without data looks at frontends_expected: more or fewer of them restart nobody. */}}
{{- $annotations := dict "dorisgo/config" (regexReplaceAll "frontends_expected = .*" (include "dorisgo.config" (dict "root" $ "role" $role)) "" | sha256sum | trunc 16) }}
{{- /* A node reads the authorities once. */}}
{{- with $ca.pem }}{{ $_ := set $annotations "dorisgo/extra-ca" (sha256sum . | trunc 16) }}{{ end }}
{{- if not $.Values.onePerHost }}
{{- /* The scheduler applies soft spread constraints only to machines that have the labels of all, and some have no zone. */}}
{{- $peers := merge (include "dorisgo.selector" $ | fromYaml) (dict "app.kubernetes.io/component" $role) }}
{{- $apart := dict "weight" 50 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $peers)) }}
{{- $terms := append (default list ((($v.scheduling).affinity).podAntiAffinity).preferredDuringSchedulingIgnoredDuringExecution) $apart }}
{{- $v = mergeOverwrite $v (dict "scheduling" (dict "affinity" (dict "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $terms)))) }}
{{- end }}
{{- $pod := dict "root" $ "component" $role "values" $v "annotations" $annotations }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-{{ $role }}
  labels:
    {{- include "dorisgo.labels" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $role }}
spec:
  replicas: {{ $v.replicas }}
  serviceName: {{ $name }}-{{ $role }}-nodes
  # The first frontends wait for each other, and so does a whole cluster that returns.
  podManagementPolicy: Parallel
  # Upgrades continue once the node before is ready, which it is when it has caught up.
  {{- if $v.holdUpgrade }}
  # No pod is at or above the partition, so all keep their revision, also when they restart.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: {{ $v.replicas }} } }
  {{- else }}
  # Without a partition, a sick pod that is deleted during an upgrade would come back with its old revision.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- end }}
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "dorisgo.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
  template:
    metadata: {{- include "dorisgo.podMetadata" $pod | nindent 6 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "dorisgo.podSpec" $pod | nindent 6 }}
      terminationGracePeriodSeconds: {{ ternary 3600 $v.drainSeconds (eq $role "fe") }}
      topologySpreadConstraints:
        {{- range $key, $must := dict "kubernetes.io/hostname" $.Values.onePerHost "topology.kubernetes.io/zone" false }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" $must }}
          {{- $strict := gt (int $.Values.minMachines) 1 }}
          {{- if and $must $strict }}
          minDomains: {{ $.Values.minMachines }}
          {{- end }}
          {{- if and $must (or $strict (eq $role "be")) }}
          # A tainted machine would count as empty, and keep a second pod off all others.
          # Without minDomains the frontends need that, or a drain would move one to its peer's machine.
          nodeTaintsPolicy: Honor
          {{- end }}
          labelSelector:
            matchLabels:
              {{- include "dorisgo.selector" $ | nindent 14 }}
              app.kubernetes.io/component: {{ $role }}
        {{- end }}
      containers:
        - name: {{ $role }}
          {{- include "dorisgo.container" $pod | nindent 10 }}
          args: [{{ $role }}, start, --conf, /etc/dorisgo/conf/{{ $role }}.conf]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # A node that is told to stop learns from this whether an upgrade is the reason.
            - name: POD_REVISION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
            # For commands of the tool that are run in this pod.
            - {name: TMPDIR, value: /disks/0}
            {{- if $tls }}
            - {name: SSL_CERT_FILE, value: /etc/dorisgo/tls/ca.crt}
            {{- end }}
            {{- if $hasCA }}
            - {name: SSL_CERT_DIR, value: "/etc/ssl/certs:/etc/dorisgo/extra-ca"}
            {{- end }}
            - name: DORISGO_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ include "dorisgo.secret" $ }}, key: root-password}}
            {{- with $v.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            {{- if eq $role "fe" }}
            - {name: mysql, containerPort: 9030}
            - {name: http, containerPort: 8030}
            {{- if $tls }}
            - {name: https, containerPort: 8050}
            {{- end }}
            - {name: rpc, containerPort: 9020}
            - {name: raft, containerPort: 9010}
            - {name: gossip, containerPort: 9011}
            - {name: gossip-udp, containerPort: 9011, protocol: UDP}
            {{- else }}
            - {name: http, containerPort: 8040}
            - {name: rpc, containerPort: 9060}
            - {name: gossip, containerPort: 9061}
            - {name: gossip-udp, containerPort: 9061, protocol: UDP}
            {{- end }}
            {{- with include "dorisgo.flightPort" (dict "root" $ "role" $role) }}
            - {name: flight, containerPort: {{ . }}}
            {{- end }}
          # The kernel drops a SIGTERM that a container's first process has no handler for yet, and
          # Kubernetes sends no second one. It does send the first if this step fails or times out.
          lifecycle:
            preStop:
              exec: {command: [/dorisgo, health, {{ $role }}, --started, --wait, 20s, --conf, /etc/dorisgo/conf/{{ $role }}.conf]}
          # A node that starts is given a day, and its pod's events say what it does.
          startupProbe:
            exec: {command: [/dorisgo, health, {{ $role }}, --conf, /etc/dorisgo/conf/{{ $role }}.conf]}
            periodSeconds: 5
            timeoutSeconds: 10
            failureThreshold: 17280
          readinessProbe:
            httpGet: {path: /api/health/ready, port: http{{ if and $tls (eq $role "be") }}, scheme: HTTPS{{ end }}}
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /api/health/live, port: http{{ if and $tls (eq $role "be") }}, scheme: HTTPS{{ end }}}
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          volumeMounts:
            - {name: conf, mountPath: /etc/dorisgo/conf}
            - {name: secret, mountPath: /etc/dorisgo/secret}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/dorisgo/tls}
            {{- end }}
            {{- range $i, $_ := $disks }}
            - {name: disk{{ $i }}, mountPath: /disks/{{ $i }}}
            {{- end }}
            {{- if $hasCA }}
            - {name: extra-ca, mountPath: /etc/dorisgo/extra-ca}
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: conf
          configMap: {name: {{ $name }}-{{ $role }}}
        - name: secret
          secret: {secretName: {{ include "dorisgo.secret" $ }}, defaultMode: 0440}
        {{- if $tls }}
        - name: tls
          secret: {secretName: {{ include "dorisgo.tlsSecret" $ }}, defaultMode: 0440}
        {{- end }}
        {{- if $hasCA }}
        - name: extra-ca
          projected:
            sources:
              {{- if $ca.pem }}
              - configMap: {name: {{ $name }}-extra-ca}
              {{- end }}
              {{- with $ca.existingSecret }}
              - secret: {name: {{ . }}, items: [{key: ca.crt, path: ca.crt}]}
              {{- end }}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    {{- range $i, $disk := $disks }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: disk{{ $i }}
        labels:
          {{- include "dorisgo.selector" $ | nindent 10 }}
          app.kubernetes.io/component: {{ $role }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $disk.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ $disk.size }}}}
    {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{- include "dorisgo.labels" $ | nindent 4 }}
spec:
  # One node at a time: a majority of the frontends and of each tablet's replicas stays.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "dorisgo.selector" $ | nindent 6 }}
      app.kubernetes.io/component: {{ $role }}
{{- end }}
