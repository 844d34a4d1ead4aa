#!/usr/bin/env bash
# Runs stock sysbench against a standalone, against one FE and one BE as two processes, and
# against MariaDB (set up as for --compare-mariadb), in alternation and all over TCP.
#
#   bench/sysbench.sh [workload ...]        default: oltp_point_select
#
# THREADS ("1 8 64"), TIME (10 seconds a run), ROUNDS (3) and ROWS (100000) change the
# runs; FLAGS go to sysbench, for example --db-ps-mode=disable. An event is a transaction,
# or the one statement of a workload without them. CPU is the servers' time for each.
set -euo pipefail
cd "$(dirname "$0")/.."
command -v sysbench >/dev/null || { echo "sysbench is not installed (Debian: apt-get install sysbench)" >&2; exit 1; }
bin=${DORISGO:-bin/dorisgo}
[ -x "$bin" ] || { echo "$bin is missing: run make build" >&2; exit 1; }
. examples/cluster.sh

dir=$(mktemp -d)
exec {from_mariadb}< <(exec "$bin" bench mariadb)
mariadb=$!
pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null || true; kill "$mariadb" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$dir"' EXIT
trap 'exit 130' INT TERM
read -r -u "$from_mariadb" _ port pid # ready addr=HOST:PORT pid=PID
port=${port##*:} pid=${pid#pid=}
start() {
  "${@:2}" >"$dir/$1.log" 2>&1 &
  pids+=($!)
}
sql() { mariadb --no-defaults -h 127.0.0.1 -P "${ports[$1]}" -u root -N -B -e "$2"; }
bench() {
  # shellcheck disable=SC2086 # FLAGS are several words
  sysbench --mysql-host=127.0.0.1 --mysql-port="${ports[$1]}" --mysql-user=root --table-size="${ROWS:-100000}" \
    ${FLAGS:-} "${@:2}" >"$dir/out" 2>&1 || { echo "sysbench failed on $1:" >&2; tail -20 "$dir/out" >&2; exit 1; }
}
ticks() { for p in ${processes[$1]}; do cat "/proc/$p/stat"; done | awk '{ n += $14 + $15 } END { print n }'; }

export DORISGO_STORAGE_BALLAST_BYTES=-1 DORISGO_DEFAULT_REPLICATION_NUM=1
mapfile -t free < <(free_ports 1)
start standalone "$bin" standalone --data-dir "$dir/standalone" --mysql-port "${free[0]}" --fe-http-port 0 --be-http-port 0
cluster_start "$dir" 1
declare -A ports=([standalone]=${free[0]} [cluster]=$CLUSTER_MYSQL_PORT [MariaDB]=$port)
declare -A processes=([standalone]=${pids[0]} [cluster]="${pids[*]:1}" [MariaDB]=$pid)
servers=(standalone cluster MariaDB)
for name in standalone cluster; do
  for ((tries = 300; tries > 0; tries--)); do
    [[ $(sql "$name" "SHOW BACKENDS" 2>&1) == *true* ]] && break
    sleep 0.2
  done
  ((tries > 0)) || { echo "the $name did not get ready" >&2; tail "$dir"/*.log >&2; exit 1; }
done

row='%-22s %7s %-10s %10s %10s %8s %8s\n'
# shellcheck disable=SC2059
printf "$row" workload threads server events/s 'median ms' 'CPU us' retried
for workload in "${@:-oltp_point_select}"; do
  for name in "${servers[@]}"; do
    sql "$name" "DROP DATABASE IF EXISTS sbtest; CREATE DATABASE sbtest"
    bench "$name" "$workload" prepare
    bench "$name" --time=2 oltp_point_select run # warms the caches
  done
  for threads in ${THREADS:-1 8 64}; do
    for _ in $(seq "${ROUNDS:-3}"); do
      for name in "${servers[@]}"; do
        before=$(ticks "$name")
        bench "$name" --threads="$threads" --time="${TIME:-10}" --percentile=50 "$workload" run
        us=$((($(ticks "$name") - before) * 1000000 / $(getconf CLK_TCK)))
        awk -v row="$row" -v w="$workload" -v t="$threads" -v name="$name" -v us="$us" '
          /transactions:/ { events = $2; rate = substr($3, 2) }
          /ignored errors:/ { retried = $3 }
          /50th percentile:/ { median = $3 }
          END { printf row, w, t, name, int(rate), median, int(us / events), retried }' "$dir/out"
      done
    done
  done
done
