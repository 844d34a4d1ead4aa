#!/usr/bin/env bash
# Stock sysbench: its OLTP workloads with 1, 8 and 64 threads, on one table and on two.
# Any error fails the script, also a 1213, which sysbench would ignore by default.
#
#   examples/clients/sysbench.sh               against a dorisgo on the default port
#   MYSQL_PORT=… HOST=… EVENTS=… examples/clients/sysbench.sh
set -euo pipefail
host=${HOST:-127.0.0.1} port=${MYSQL_PORT:-9030} events=${EVENTS:-300} size=10000
client=$(command -v mariadb || command -v mysql)
sql() { "$client" -h "$host" -P "$port" -u root -N -e "$1"; }
fail() { echo "FAILED: $*" >&2; exit 1; }
bench() {
  out=$(sysbench --db-driver=mysql --mysql-host="$host" --mysql-port="$port" --mysql-user=root --mysql-db=sysbench_example \
    --tables="$tables" --table-size=$size --events="$events" --time=0 "$@" 2>&1) || fail "$out"
}
reported() { awk -F '[:( ]+' "/^ *$1:/ { print \$($2) }" <<<"$out"; }
# measure sets rows and sum, and checks that keys are unique and rows whole.
measure() {
  local i n k good
  rows=0 sum=0
  for i in $(seq "$tables"); do
    read -r n k good < <(sql "SELECT count(*), sum(k), count(DISTINCT if(length(c) = 119 AND length(pad) = 59, id, NULL)) FROM sysbench_example.sbtest$i")
    [ "$n" = "$good" ] || fail "sbtest$i has $n rows, of which $good are right"
    rows=$((rows + n)) sum=$((sum + k))
  done
}

for tables in 1 2; do
  sql "DROP DATABASE IF EXISTS sysbench_example; CREATE DATABASE sysbench_example"
  bench oltp_common prepare
  measure
  [ "$rows" = $((tables * size)) ] || fail "prepare left $rows rows"
  for workload in point_select read_only read_write update_index write_only insert delete; do
    for threads in 1 8 64; do
      bench --threads=$threads oltp_$workload run
      [ "$(reported 'ignored errors' 4)" = 0 ] || fail "$out"
      want_rows=$rows want_sum=
      case $workload in
        update_index) want_sum=$((sum + events)) ;;
        insert) want_rows=$((rows + events)) ;;
        delete) want_rows=$((rows - $(reported write 3))) ;; # those that affected a row
      esac
      measure
      [ "$rows $sum" = "$want_rows ${want_sum:-$sum}" ] || fail "oltp_$workload left $rows rows with sum(k) = $sum, not $want_rows with ${want_sum:-any}"
      echo "sysbench: oltp_$workload --tables=$tables --threads=$threads: $(reported transactions 4) transactions a second"
    done
  done
done
sql "DROP DATABASE sysbench_example"
