# shellcheck shell=bash disable=SC2154 # sender, of direct.sh, sets url
# The rows of test/engines/run for the libraries that ship logs and traces from Node.js.

# node_logger CLIENT DATABASE DIRECTORY
node_logger() {
  sender "$2"
  # Elastic's APM agent comes with winston's transport, and would look for a cloud.
  ELASTIC_APM_ACTIVE=false ELASTIC_APM_CLOUD_PROVIDER=none NODE_PATH=$3/node_modules timeout 2m node test/engines/shippers.js "$1" "$url/elasticsearch/$2"
  lines_arrive "$2"
  arrives "$2" "SELECT hex(substr(message, 5)) FROM app WHERE message LIKE 'cut%'" EFBFBD
}
winston() { node_logger winston "$@"; }
pino() { node_logger pino "$@"; }
row winston-elasticsearch 0.19.0 winston 'npm winston-elasticsearch@0.19.0 winston@3.19.0'
row pino-elasticsearch 9.0.0 pino 'npm pino-elasticsearch@9.0.0 pino@10.4.0'

otel_js() {
  local format
  export OTEL_NODE_RESOURCE_DETECTORS=env,process OTEL_LOGS_EXPORTER=otlp OTEL_METRICS_EXPORTER=otlp NODE_PATH=$2/node_modules
  for format in json protobuf; do
    sender "$1_$format"
    OTEL_EXPORTER_OTLP_PROTOCOL=http/$format timeout 2m node test/engines/shippers.js otel
    signals_arrive "$1_$format"
    arrives "$1_$format" "SELECT hex(substr(span_attributes['note'], 5)), CAST(span_attributes['huge'] AS DOUBLE) = 1e19, log_attributes['otel.event.name']
      FROM otel_traces, otel_logs" EFBFBD,1,payment.failed
  done
}
row opentelemetry-js 0.303.0 otel_js 'npm @opentelemetry/sdk-node@0.303.0'
