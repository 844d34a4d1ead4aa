#!/usr/bin/env bash
# Puts the load balancer of docs/services.md in front of a cluster that refuses unencrypted clients, as docs/security.md
# describes. Clients that verify the certificates must get through it while each frontend in turn is down.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=$PWD/bin/dorisgo
# shellcheck source=examples/six-nodes.sh
. examples/six-nodes.sh

mapfile -t more < <(free_ports 32 | grep -vxFf <(printf '%s\n' "${p[@]}"))
edits="1d; \$d; s/bind :9030/bind 127.0.0.1:${more[0]}/; s/bind :8030/bind 127.0.0.1:${more[1]}/"
for i in 0 1 2; do
  edits+="; /db$((i + 1)):/ { s/db.:9030/127.0.0.1:${p[i]}/; s/db.:8030/127.0.0.1:${p[3 + i]}/; s/port 8030/port ${p[3 + i]}/; }"
done
# shellcheck disable=SC2016
sed -n '/^```haproxy$/,/^```$/p' docs/services.md | sed "$edits" >"$dir/haproxy.cfg"

common+=(--set enable_https=true)
# secure NODE: start, with the keys that only frontends have.
secure() {
  local common=("${common[@]}")
  [[ $1 != fe* ]] || common+=(--set require_secure_transport=true --set initial_root_password=secret --set "https_port=${more[2 + ${1#fe}]}")
  start "$1"
}
SECONDS=0
for n in fe{0..2} be{0..2}; do secure "$n"; done
for n in fe{0..2} be{0..2}; do ready "$n"; done
PATH=$PATH:/usr/sbin haproxy -db -f "$dir/haproxy.cfg" 2>"$dir/haproxy.log" &
pid[haproxy]=$!
"$bin" health --wait 2m --set "http_port=${p[3]}" --set "webserver_port=${p[15]}" >/dev/null
curl -fsSkL -o "$dir/ca.pem" "https://127.0.0.1:${p[3]}/api/ca.pem"

balanced_sql() { mariadb --no-defaults -h 127.0.0.1 -P "${more[0]}" -u root -psecret --ssl-verify-server-cert --ssl-ca="$dir/ca.pem" -BNe "$1"; }
# https PATH OPTION…: a request to the balancer, by a name that no node has.
https() { curl -fsS --cacert "$dir/ca.pem" --connect-to balancer::127.0.0.1: -u root:secret "${@:2}" "https://balancer:${more[1]}$1"; }
# round ID: writes the row ID in each of three ways.
round() {
  balanced_sql "INSERT INTO db.hits VALUES ($1, 'sql')" &&
    https /api/db/hits/_stream_load -H 'Content-Type: application/json' -d "{\"id\": $1, \"page\": \"post\"}" | grep -q Success &&
    printf '%s\tput\n' "$1" | https /api/db/hits/_stream_load --location-trusted -T - | grep -q Success
}
# steadily COMMAND…: until it has succeeded four times in a row, which takes it to each frontend that the balancer uses.
steadily() {
  local end=$((SECONDS + 180))
  until { "$@" && "$@" && "$@" && "$@"; } 2>"$dir/client.log"; do
    [ $SECONDS -lt $end ] || { echo "FAILED: $*" >&2; cat "$dir/client.log" "$dir/haproxy.log" >&2; exit 1; }
    sleep 1
  done
}

steadily balanced_sql "CREATE DATABASE IF NOT EXISTS db; CREATE TABLE IF NOT EXISTS db.hits (id BIGINT, page VARCHAR(9)) UNIQUE KEY(id, page) DISTRIBUTED BY HASH(id) BUCKETS 1"
for i in 0 1 2; do
  say "kill -9 fe$i"
  kill -9 "${pid[fe$i]}"
  wait "${pid[fe$i]}" 2>/dev/null || true
  steadily round "$i"
  secure "fe$i"
  ready "fe$i"
done
rows=$(balanced_sql "SET read_own_writes = all; SELECT count(*) FROM db.hits")
[ "$rows" = 9 ] || { echo "FAILED: $rows of 9 rows are stored" >&2; exit 1; }
say "all clients got through the load balancer"
all_run
