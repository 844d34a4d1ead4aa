#!/usr/bin/env bash
# A Prometheus scrapes dorisgo and sends the samples back to it, as in docs/prometheus.md. Then the script asks
# dorisgo for those samples in PromQL and in SQL, and checks the answers. Last, backfill.py sends Prometheus' files.
#
# It needs python3, prometheus and promtool in PATH, release 2.40 or later. Both servers and their data are removed at the end.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
bin=${DORISGO_BIN:-$root/bin/dorisgo}
command -v prometheus >/dev/null || { echo "install Prometheus first (Debian: apt-get install prometheus)" >&2 && exit 1; }
[ -x "$bin" ] || make -C "$root" build

dir=$(mktemp -d) pids=()
clean_up() {
  for pid in "${pids[@]}"; do { kill "$pid" && wait "$pid"; } 2>/dev/null || true; done
  rm -rf "$dir"
}
trap clean_up EXIT
fail() {
  tail "$dir"/*.log >&2
  echo "FAILED: $*" >&2
  exit 1
}
# await WHAT COMMAND…: repeat the command until it succeeds, for three minutes at most.
await() {
  local deadline=$((SECONDS + 180))
  until "${@:2}"; do
    if [ $SECONDS -ge $deadline ] || ! kill -0 "${pids[0]}"; then fail "$1"; fi
    sleep 0.5
  done
}

"$bin" standalone --data-dir "$dir/data" --mysql-port 0 --fe-http-port 0 --be-http-port 0 >"$dir/out" 2>"$dir/dorisgo.log" &
pids=($!)
await "dorisgo did not get ready" grep -qs '^ready' "$dir/out"
port() { sed -n "s/.*\"$1\": *\([0-9]*\).*/\1/p" "$dir/data/ports.json"; }
sql() { "$bin" sql --host 127.0.0.1 --port "$(port mysql)" "$@"; }
api=http://127.0.0.1:$(port fe_http)/prometheus/metrics/api/v1

sql -e "CREATE DATABASE metrics PROPERTIES ('ttl' = '400d');
  CREATE USER prometheus IDENTIFIED BY 'secret'; GRANT LOAD_PRIV, CREATE_PRIV ON metrics.* TO prometheus;
  CREATE USER dashboards IDENTIFIED BY 'secret'; GRANT SELECT_PRIV ON metrics.* TO dashboards" >/dev/null

cat >"$dir/prometheus.yml" <<END
global: {scrape_interval: 5s}
scrape_configs:
  - job_name: frontend
    static_configs: [{targets: ['127.0.0.1:$(port fe_http)']}]
  - job_name: backend
    static_configs: [{targets: ['127.0.0.1:$(port be_http)']}]
remote_write:
  - url: $api/write
    basic_auth: {username: prometheus, password: secret}
    send_native_histograms: true
END
prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/prometheus" --web.listen-address 127.0.0.1:0 2>"$dir/prometheus.log" &
pids=($! "${pids[@]}") # Prometheus stops first, so that it can send its last samples

promql() { curl -sS -u dashboards:secret "$api/query" --data-urlencode "query=$1"; }
arrived() { [[ $(promql 'count(up == 1) == 2') == *'"value"'* ]]; }
echo "Waiting for the first samples of both jobs…"
await "the samples did not arrive" arrived

query='avg by (job) (avg_over_time(up[30d]))'
answer=$(promql "$query")
printf '\n-- PromQL\n%s\n%s\n' "$query" "$answer"
[ "$(grep -o '"1"]' <<<"$answer" | wc -l)" -eq 2 ] || fail "PromQL does not say that both jobs were always up"

query="SELECT s.job, avg(value) AS availability
FROM metrics.samples
JOIN (SELECT DISTINCT id, CAST(labels['job'] AS STRING) AS job FROM metrics.series WHERE name = 'up') s USING (id)
WHERE name = 'up' AND time > now() - INTERVAL 30 DAY
GROUP BY s.job ORDER BY s.job"
printf '\n-- SQL\n%s\n' "$query"
sql -o table -e "$query"
[ "$(sql -o csv -e "$query" | xargs)" = 'job,availability backend,1 frontend,1' ] || fail "SQL does not say that both jobs were always up"

echo
echo "-- Prometheus' own files, sent as history"
kill "${pids[0]}" && wait "${pids[0]}"
pids=("${pids[@]:1}")
promtool tsdb dump "$dir/prometheus" | "$root/examples/prometheus/backfill.py" "$api/write" prometheus:secret origin=files
copied() { [[ $(promql 'count(up{origin="files"} == 1) == 2') == *'"value"'* ]]; }
await "the history did not arrive" copied
