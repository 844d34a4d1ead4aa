# Every value with its reason is in README.md.

image:
  repository: dorisgo
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

fullnameOverride: ""

auth:
  existingSecret: ""
  rootPassword: ""
  clusterToken: ""

tls:
  enabled: false
  existingSecret: ""

extraCA:
  pem: ""
  existingSecret: ""

flight:
  enabled: false

auditLog:
  enabled: false

podSecurityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

onePerHost: true
minMachines: 1
discoverZones: auto

fe:
  replicas: 3
  holdUpgrade: false
  config:
    mysql_statement_mem_limit: 268435456
  disk:
    size: 10Gi
    storageClass: ""
  resources:
    requests: {cpu: 250m, memory: 1Gi}
    limits: {memory: 1Gi}
  service:
    type: ClusterIP
    annotations: {}
  scheduling: {}
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []

be:
  replicas: 3
  config: {}
  disks:
    - size: 50Gi
      storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}
  service:
    type: ClusterIP
    annotations: {}
  scheduling: {}
  podAnnotations: {}
  podLabels: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  drainSeconds: 86400

serviceAccount:
  annotations: {}

backup:
  schedule: ""
  timeZone: Etc/UTC
  repository: ""
  databases: []
  keep: 7
  prefix: scheduled
  timeoutSeconds: 86400
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  scheduling: {}
  podAnnotations: {}
  podLabels: {}

jobs:
  resources:
    requests: {cpu: 10m, memory: 64Mi}
    limits: {memory: 256Mi}
  podAnnotations: {}
  podLabels: {}

command:
  node: ""
  args: []

networkPolicy:
  enabled: true
  clients: []

monitoring:
  prometheusOperator: false
  dashboard: false
  labels: {}
