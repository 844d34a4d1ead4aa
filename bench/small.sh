#!/usr/bin/env bash
# Runs every benchmark at a small scale. The figures mean nothing, but each command fails
# on an error or a missing row.
set -euo pipefail
cd "$(dirname "$0")/.."
bench() { "${DORISGO:-bin/dorisgo}" bench "$@" --quiet --timeout 1m --result-dir "bin/bench-small/$1"; echo; }
brief=(--warmup 0 --duration 100ms --idle-wait 0)

bench stream-load "${brief[@]}" --size 10KB,1MB --connections 10 --interval-ms 20 --format json,csv
bench insert "${brief[@]}" --rows 1,1000 --connections 10 --interval-ms 20 --format prepared,text \
  --mode async,sync,off --model duplicate,unique --backends 3 --replicas 3 --buckets 4
bench insert "${brief[@]}" --rows 1 --connections 4 --interval-ms auto --format prepared,text --mode async,off --tokens true
bench insert "${brief[@]}" --rows 1 --connections 4 --interval-ms auto --format prepared,text --mode async,sync --model unique --pipeline 100 --backends 1
bench insert "${brief[@]}" --rows 1 --connections 4 --interval-ms 20 --mode async --backends 3 --replicas 3 --wal-replicas 1,2
bench stream-load "${brief[@]}" --size 1KB --connections 4 --interval-ms auto --tokens true
bench visible "${brief[@]}" --interval-ms auto,20 --rate 1000
bench read-own-writes "${brief[@]}" --connections 1,8 --backends 3 --replicas 3
small=(--idle-wait 0 --key put.rowNumber=3000 --key get.testTime=100 --key holoClient.readThreadSize=4)
bench kv "${small[@]}" bench/testdata/kv.conf PREPARE_GET_DATA GET INSERT
bench kv "${small[@]}" --columns 20
bench oltp "${brief[@]}" --tables 2 --table-size 5000 --connections 8 --sysbench
bench peers "${brief[@]}" --peer none --case insert-1,load-1,load-1mb --keys random
bench peers "${brief[@]}" --case insert-100,load-10kb,read,lines-1-fewer
bench peers "${brief[@]}" --case sync-1,unique-100 --peer none --soak --frontends 3 --backends 1
bench insert --warmup 0 --duration 600ms --watch 250ms --rows 100 --connections 4 --mode async --interval-ms 20
