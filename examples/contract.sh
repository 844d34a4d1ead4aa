#!/usr/bin/env bash
# The write contract (docs/contract.md) in a minute. Three frontends and three backends run on
# this machine. 500 clients (contract/main.go) write, read their rows back at once, repeat every
# tenth load at another node and send bad rows, while a backend and the leader are killed.
set -euo pipefail
cd "$(dirname "$0")/.."
bin=$PWD/bin/dorisgo
[ -x "$bin" ] || make build
# shellcheck source=examples/six-nodes.sh
. examples/six-nodes.sh

GOFLAGS=${GOFLAGS:--trimpath -tags=netgo,osusergo,grpcnotrace} go build -o "$dir/clients" ./examples/contract

SECONDS=0
for n in fe{0..2} be{0..2}; do start $n; done
for n in fe{0..2} be{0..2}; do ready $n; done
sql -e 'CREATE DATABASE demo;
CREATE TABLE demo.readings (client INT, n INT, celsius DOUBLE) DUPLICATE KEY(client, n) DISTRIBUTED BY HASH(client) BUCKETS 3
PROPERTIES ("replication_num" = "3", "group_commit_interval_ms" = "auto", "bad_rows_table" = "true")' >/dev/null

say "${CLIENTS:=500} clients begin"
"$dir/clients" -frontends "$mysql" -clients "$CLIENTS" -for 40s &
pid[clients]=$!
sleep 8
for _ in $(seq 400); do # as long as a client tries a load
  backend=$(sql -D demo -o csv -e "SHOW LOAD WHERE Token = '0-1'" | sed -n 's/.*"Backend"":""\([0-9]*\).*/\1/p' | head -1)
  [ -z "$backend" ] || break
  sleep 0.3
done
crash "$(node be 15 "$(cell 'SHOW BACKENDS' HttpPort "^$backend,")")" "the backend that takes the table's loads"
sleep 5
crash "$(node fe 0 "$(cell "SHOW FRONTENDS WHERE IsMaster = 'true'" QueryPort)")" "the leader"
wait "${pid[clients]}"
unset 'pid[clients]'
all_run
sql -D demo -e 'SELECT column_name, reason, line FROM readings$rejected LIMIT 2'
say "each row is there once, and each bad one in readings\$rejected"
