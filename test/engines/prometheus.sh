# shellcheck shell=bash disable=SC2154 # run sets scratch, and sender, of direct.sh, sets url
# The rows of test/engines/run for Prometheus, for VictoriaMetrics' tools, for the relay of Loki's clients and for lost replies.
# Their configurations are those of the manual.

# manual PAGE TEXT prints the indented block of a page that has the text.
manual() { awk -v RS= -v text="$2" '/^    / && index($0, text) { gsub(/\n    /, "\n"); print substr($0, 5); found = 1; exit } END { exit !found }' "docs/$1"; }

# soon SECONDS COMMAND… waits until the command succeeds.
soon() {
  local end=$((SECONDS + $1))
  until "${@:2}"; do
    [ $SECONDS -lt $end ] || { echo "after $1 s, this still fails: ${*:2}" && tail -n 5 "$dir"/*.log && return 1; }
    sleep 1
  done
}

# workplace NAME sets dir, and has the row's processes stopped at its end.
workplace() {
  dir=$scratch/$1 pids=()
  mkdir "$dir"
  trap stop EXIT
}

# background NAME COMMAND…
background() {
  "${@:2}" >"$dir/$1.log" 2>&1 &
  pids+=($!)
}

# prometheus_on PORT starts a Prometheus with the configuration on standard input.
prometheus_on() {
  { echo 'global: {scrape_interval: 5s, evaluation_interval: 5s}' && cat; } >"$dir/$1.yml"
  background "$1" prometheus --config.file "$dir/$1.yml" --storage.tsdb.path "$dir/$1" --web.listen-address "127.0.0.1:$1"
}

# finds PORT QUERY succeeds if the query has a result.
finds() { [[ $(curl -fs "http://127.0.0.1:$1/api/v1/query" --data-urlencode "query=$2") == *'"value"'* ]]; }

# lose_replies points url at a relay that drops every third reply.
lose_replies() {
  local relay
  relay=$(free_ports 1)
  background relay python3 test/engines/drop_replies.py "$relay" "$(port fe_http)"
  url=http://127.0.0.1:$relay
}

# has_lost NUMBER succeeds once the relay has dropped so many acknowledgements.
has_lost() { [ "$(grep -c 'dropped 20' "$dir/relay.log")" -ge "$1" ]; }

lost_replies() {
  local own
  workplace "$1"
  sender "$1"
  lose_replies
  own=$(free_ports 1)
  prometheus_on "$own" <<EOF
scrape_configs: [{job_name: self, static_configs: [{targets: ['127.0.0.1:$own']}]}]
remote_write: [{url: '$url/prometheus/$1/api/v1/write', basic_auth: {username: sender, password: secret}}]
EOF
  soon 120 has_lost 4
  arrives "$1" 'SELECT count(*) > 500, count(*) - count(DISTINCT id, time) FROM samples' 1,0
}
row 'prometheus, lost replies' "Debian's" lost_replies

# One Prometheus is set up as the manual says, one asks without TLS, and one knows only the frontend. The rules wait five minutes.
alerts() {
  # shellcheck disable=SC2034 # cluster_start reads bin
  local bin=$DORISGO_BIN https right plain partial backends series
  workplace "$1"
  read -r https right plain partial < <(free_ports 4 | xargs)
  DORISGO_ENABLE_HTTPS=true DORISGO_HTTPS_PORT=$https DORISGO_STORAGE_BALLAST_BYTES=-1 cluster_start "$dir" 2
  mapfile -t backends < <(sed -n 's/^webserver_port = /127.0.0.1:/p' "$dir"/be?/be.conf)
  curl -fsS --insecure -o "$dir/ca.pem" "https://127.0.0.1:$CLUSTER_HTTP_PORT/api/ca.pem"
  curl -fsS --cacert "$dir/ca.pem" -o "$dir/alerts.yml" "https://127.0.0.1:$CLUSTER_HTTP_PORT/monitoring/alerts.yml"
  local nodes="s/\['db1:8030'[^]]*/['127.0.0.1:$CLUSTER_HTTP_PORT'/; s/\['db1:8040'[^]]*/['${backends[0]}', '${backends[1]}'/"
  prometheus_on "$right" < <(manual alerts.md 'scheme: https' | sed "$nodes")
  prometheus_on "$plain" < <(manual alerts.md "'db1:8030'" | sed "$nodes")
  prometheus_on "$partial" < <(manual alerts.md "'db1:8030'" | sed "$nodes; /group: be/d")

  soon 60 finds "$right" 'count(up == 1) == 3'
  # A rule without data never fires. Only the lag of Routine Loads needs a job to exist, and the failure of backups a database.
  while read -r series; do
    soon 60 finds "$right" "$series"
  done < <(grep -oE '\w+\{job=[^}]*\}' "$dir/alerts.yml" | grep -vE 'routine_load_lag|backup_failure' | sort -u)
  soon 30 finds "$right" 'absent(ALERTS{alertname!="DorisgoDiskAlmostFull"})'

  kill -KILL "${be_pids[1]}"
  local firing='ALERTS{alertstate="firing",alertname='
  soon 420 finds "$right" "count($firing'DorisgoBackendDown'}) == 1"
  soon 60 finds "$right" "$firing'DorisgoBackendNotScraped',instance='${backends[1]}'}"
  soon 60 finds "$plain" "$firing'DorisgoBackendNotScraped',instance='${backends[0]}'}"
  soon 60 finds "$partial" "$firing'DorisgoNodeNotWatched'}"
  finds "$right" "absent(ALERTS{alertname='DorisgoNodeNotWatched'} or ALERTS{instance='${backends[0]}',alertname='DorisgoBackendNotScraped'})"
}
row 'prometheus, alerts' "Debian's" alerts

beside_prometheus() { e2e TestBesidePrometheus "$2/bin/prometheus"; }
row 'prometheus, remote write, kills' 3.16.0 beside_prometheus \
  'go github.com/prometheus/prometheus/cmd/prometheus@v0.316.0 -tags remove_all_sd,netgo,osusergo,grpcnotrace'

prometheus_example() { examples/prometheus/run.sh; }
row 'prometheus, the example' "Debian's" prometheus_example

# Prometheus must keep the samples of the time in which their table lacks a column.
altered_table() {
  local own
  workplace "$1"
  sender "$1"
  own=$(free_ports 1)
  prometheus_on "$own" <<END
scrape_configs: [{job_name: shop, scrape_interval: 1s, static_configs: [{targets: ['127.0.0.1:$own']}], metric_relabel_configs: [{action: drop}]}]
remote_write: [{url: '$url/prometheus/$1/api/v1/write', basic_auth: {username: sender, password: secret}, queue_config: {batch_send_deadline: 1s}}]
END
  arrives "$1" "SELECT count(*) > 0 FROM samples" 1
  direct_sql "ALTER TABLE $1.samples DROP COLUMN histogram"
  soon 60 status_says "table $1.samples keep being refused"
  sleep 10
  direct_sql "ALTER TABLE $1.samples ADD COLUMN histogram STRING"
  arrives "$1" "SELECT max(time) > now() - INTERVAL 3 SECOND, count(*) > 10, max(gap) < 5
    FROM (SELECT time, timestampdiff(SECOND, lag(time, 1, NULL) OVER (ORDER BY time), time) AS gap FROM samples WHERE name = 'up') t" 1,1,1
}
status_says() { [[ $("$DORISGO_BIN" cluster status --host 127.0.0.1 --port "$(port mysql)") == *"$1"* ]]; }
row 'prometheus, an altered table' "Debian's" altered_table

# vmagent sends what it scrapes. vmalert reads that by PromQL, and writes the result of a recording rule back.
victoria() {
  workplace "$1"
  sender "$1"
  direct_sql "CREATE DATABASE $1; CREATE USER vmalert IDENTIFIED BY 'secret'; GRANT SELECT_PRIV ON $1.* TO vmalert"
  local source=$url/prometheus/$1 both=(-httpListenAddr=127.0.0.1:0 -remoteWrite.basicAuth.{username=sender,password=secret})
  echo "scrape_configs: [{job_name: shop, scrape_interval: 2s, static_configs: [{targets: ['127.0.0.1:$(port fe_http)', '127.0.0.1:$(port be_http)']}]}]" >"$dir/scrape.yml"
  echo "groups: [{name: shop, interval: 2s, rules: [{record: 'job:up:sum', expr: 'sum by (job) (up)'}]}]" >"$dir/rules.yml"
  background vmagent "$2/usr/bin/vmagent" "${both[@]}" -promscrape.config="$dir/scrape.yml" -remoteWrite.url="$source/api/v1/write" -remoteWrite.tmpDataPath="$dir/queue"
  background vmalert "$2/usr/bin/vmalert" "${both[@]}" -rule="$dir/rules.yml" -remoteWrite.url="$source" \
    -datasource.url="$source" -datasource.basicAuth.{username=vmalert,password=secret}
  arrives "$1" "SELECT count(DISTINCT id) FROM samples WHERE name = 'up' AND value = 1" 2
  arrives "$1" "SELECT CAST(labels['job'] AS STRING), max(value) FROM samples JOIN series USING (name, id) WHERE name = 'job:up:sum' GROUP BY 1" shop,2
  arrives "$1" "SELECT count(*) FROM \`samples\$rejected\`" 0
}
row 'vmagent and vmalert' 1.79.5 victoria 'deb victoria-metrics=1.79.5*'

# The Collector's makers publish no program for go install, so this builds one.
build_collector() (
  cp test/engines/testdata/collector.go "$dir"
  cd "$dir" || exit
  export GOFLAGS=-trimpath
  go mod init collector
  go get github.com/open-telemetry/opentelemetry-collector-contrib/receiver/lokireceiver@v0.146.0 \
    go.opentelemetry.io/collector/{otelcol,exporter/otlphttpexporter}@v0.146.0 go.opentelemetry.io/collector/confmap/provider/fileprovider@v1.52.0
  go build -mod=mod -o collector collector.go
)

loki_push() {
  local listener form
  workplace "$1"
  sender "$1"
  build_collector 2>"$dir/build.log" || { cat "$dir/build.log" && return 1; }
  lose_replies
  listener=$(free_ports 1)
  manual connectors.md loki: |
    sed -E "s|http://db1:8030|$url|; s|otlp/\w+|otlp/$1|; s/(0.0.0.0)?:3100/127.0.0.1:$listener/; s/user:password/sender:secret/" >"$dir/collector.yaml"
  echo '  telemetry: {metrics: {level: none}}' >>"$dir/collector.yaml" # its fixed port may be taken
  background collector "$dir/collector" --config "$dir/collector.yaml"
  soon 60 grep -q 'Everything is ready' "$dir/collector.log"
  for form in json protobuf; do
    NODE_PATH=$2/node_modules timeout 1m node test/engines/loki.js "http://127.0.0.1:$listener" $form
    arrives "$1" "SELECT count(*), count(DISTINCT body) FROM otel_logs WHERE body MATCH_ALL 'line zürich' AND log_attributes['form'] = '$form'" 100,100
  done
  soon 60 grep -q 'Will retry' "$dir/collector.log"
  soon 60 has_lost 1
  sleep 10 # the first retry comes within 7.5 s
  arrives "$1" 'SELECT count(*) FROM otel_logs' 200
}
row 'winston-loki 6.1.7 through the collector, lost replies' 0.146.0 loki_push 'npm winston-loki@6.1.7 winston@3.19.0'

# After a lost reply, Telegraf sends its points again with newer ones.
telegraf_retries() {
  workplace "$1"
  sender "$1"
  lose_replies
  gather "$1" "$2" 30 || true # its last flush may lose its reply
  has_lost 4
  arrives "$1" 'SELECT count(*) > 20, count(*) - count(DISTINCT time) FROM mem' 1,0
}
row 'telegraf, lost replies' 1.37.2 telegraf_retries "$telegraf_build"
