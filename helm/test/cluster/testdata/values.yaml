# Small nodes, and an address for the test's clients. The images are those of make kube-images.
image: {repository: registry.example/dorisgo, tag: 1}
fe:
  service: {type: NodePort}
  config: {streamload_redirect_policy: proxy}
  resources: {requests: {cpu: 250m, memory: 300Mi}, limits: {memory: 1Gi}}
be:
  disks: [{size: 1Gi}]
  resources: {requests: {cpu: 250m, memory: 500Mi}, limits: {memory: 2Gi}}
  config: {storage_flood_stage_left_capacity_bytes: 104857600, user_files_secure_path: /files}
  extraVolumes: [{name: files, emptyDir: {}}]
  extraVolumeMounts: [{name: files, mountPath: /files}]
