#!/usr/bin/env bash
# Measures dorisgo beside MariaDB on this machine: the same client, the same
# rows, in alternation, durable on both sides. MariaDB (Debian's mariadb-server)
# is started by hand in a temporary directory on a free port, with one fsync of
# the redo log and one of the binary log for each group of commits:
# innodb_flush_log_at_trx_commit=1, sync_binlog=1, log_bin.
#
#   bench/compare_mariadb.sh [flags of `dorisgo bench ingest`]
#
# Without flags: a standalone and one FE and one BE as two processes, 32
# connections, 1 and 100 rows for each INSERT, 5 rounds.
set -euo pipefail
cd "$(dirname "$0")/.."
. bench/mariadb.sh

if [ $# -eq 0 ]; then
  set -- --standalone --cluster --connections 32 --rows-per-insert 1,100 --rounds 5
fi
"$bin" bench ingest "$@" --compare-mysql "127.0.0.1:$port" --compare-name MariaDB --compare-pid "$pid"
