# shellcheck shell=bash disable=SC2154 # run sets scratch
# The rows of test/engines/run for the clients of InfluxDB, OpenTelemetry and Elasticsearch.

direct_sql() { "$DORISGO_BIN" sql --host 127.0.0.1 --port "$(port mysql)" --output csv -e "$1"; }

# sender DATABASE lets the user sender make that database, and sets url.
sender() {
  direct_sql "CREATE USER IF NOT EXISTS sender IDENTIFIED BY 'secret'; GRANT LOAD_PRIV, CREATE_PRIV, ALTER_PRIV ON *.* TO sender"
  url=http://127.0.0.1:$(port fe_http)
  export OTEL_EXPORTER_OTLP_ENDPOINT=$url/otlp/$1 OTEL_EXPORTER_OTLP_HEADERS=Authorization=Bearer%20sender:secret OTEL_SERVICE_NAME=shop
}

# arrives DATABASE QUERY ROW waits until a query gives one row, as CSV.
arrives() {
  local got
  for _ in $(seq 300); do
    got=$(direct_sql "USE $1; $2" 2>&1 | tail -n +2) || true
    [ "$got" != "$3" ] || return 0
    sleep 0.1
  done
  echo "$2 gives '$got', and not '$3'" && return 1
}

point_arrives() { arrives "$1" 'SELECT room, celsius, people, open, note FROM climate' 'big hall,21.5,2,1,"a ""b"", c"'; }
lines_arrive() { arrives "$1" "SELECT count(*), count(DISTINCT message) FROM app WHERE message MATCH_ALL 'line zürich'" 2000,2000; }
signals_arrive() {
  arrives "$1" "SELECT l.service_name, body, span_name, span_attributes['items'], s.value, h.sum
    FROM otel_logs l JOIN otel_traces USING (trace_id, span_id), otel_metrics_sum s, otel_metrics_histogram h" 'shop,card declined,checkout,3,7,1.5'
}

# python_sender CLIENT CHECK DATABASE DIRECTORY
python_sender() {
  sender "$3"
  if [ "$1" = otel ]; then "$4/bin/python" test/engines/send.py otel; else "$4/bin/python" test/engines/send.py "$1" "$url" "$3"; fi
  "$2" "$3"
}
influx1_python() { python_sender influx1 point_arrives "$@"; }
influx2_python() { python_sender influx2 point_arrives "$@"; }
otel_python() { python_sender otel signals_arrive "$@"; }
bulk_python() { python_sender bulk lines_arrive "$@"; }
python_senders_kills() { kills "$2/bin/python" test/engines/send_batches.py; }
senders='pip influxdb-client==1.50.0 influxdb==5.3.2 elasticsearch==9.6.2 opentelemetry-sdk==1.46.2 opentelemetry-exporter-otlp-proto-http==1.46.2'
row influxdb-python 5.3.2 influx1_python "$senders"
row influxdb-client-python 1.50.0 influx2_python "$senders"
row opentelemetry-python 1.46.2 otel_python "$senders"
row elasticsearch-python 9.6.2 bulk_python "$senders"
row 'influxdb, opentelemetry and elasticsearch in python, kills' 'as above' python_senders_kills "$senders"

go_sender() { go -C test/engines/senders run . "$@"; }
influx_go() { sender "$1"; go_sender influx "$url" "$1"; point_arrives "$1"; }
otel_go() { sender "$1"; go_sender otel; signals_arrive "$1"; }
row influxdb-client-go 2.14.0 influx_go
row opentelemetry-go 1.48.0 otel_go

# Both outputs get a point and one whose type conflicts. Telegraf must drop that one, and not send the batch again.
telegraf() {
  sender "$1"
  printf '%s\n' 'climate,room=big\ hall celsius=21.5,people=2i,open=true,note="a \"b\", c"' 'climate celsius="warm"' >"$scratch/points"
  URL=$url DATABASE=$1 POINTS=$scratch/points timeout 2m "$2/bin/telegraf" --once --config test/engines/telegraf.conf
  point_arrives "$1_v1"
  point_arrives "$1_v2"
}
# gather DATABASE TELEGRAF SECONDS runs Telegraf with its default plugins. It also writes what it gathers to a file.
gather() { URL=$url DATABASE=$1 POINTS=$scratch/$1.lines timeout --preserve-status "$3" "$2/bin/telegraf" --config test/engines/telegraf_defaults.conf; }
# Each series and time must become one row.
telegraf_defaults() {
  local table points
  sender "$1"
  gather "$1" "$2" 8
  grep -q '^cpu,' "$scratch/$1.lines"
  while read -r points table; do
    arrives "$1" "SELECT count(*) FROM \`$table\`" "$points"
  done < <(awk '{ print $1, $NF }' "$scratch/$1.lines" | sort -u | cut -d, -f1 | sort | uniq -c)
}
telegraf_plugins=$(printf ,%s inputs.{file,cpu,disk,diskio,kernel,mem,processes,swap,system} {parsers,serializers}.influx outputs.{file,influxdb,influxdb_v2})
telegraf_build="go github.com/influxdata/telegraf/cmd/telegraf@v1.37.2 -tags=custom$telegraf_plugins"
row telegraf 1.37.2 telegraf "$telegraf_build"
row 'telegraf, default plugins' 1.37.2 telegraf_defaults "$telegraf_build"

beside_influxdb() { timeout 10m python3 test/engines/beside_influxdb.py "$2/usr/bin/influxd" "$(port fe_http)" "$(port mysql)" "$1"; }
row 'random lines beside influxdb' 1.6.7 beside_influxdb 'deb influxdb=1.6.7*'
