#!/usr/bin/env bash
# Measures dorisgo beside MariaDB on this machine: the same client, the same
# rows, in alternation, durable on both sides. MariaDB (Debian's mariadb-server)
# is started by hand in a temporary directory on a free port, with one fsync of
# the redo log and one of the binary log for each group of commits:
# innodb_flush_log_at_trx_commit=1, sync_binlog=1, log_bin. Like dorisgo it reads
# its files through the page cache.
#
#   bench/compare_mariadb.sh stream-load|insert|kv|oltp [arguments of `dorisgo bench`]
#
# BUFFER_POOL is the size of InnoDB's cache, 1G by default. BINLOG=off spares MariaDB the binary
# log and its fsync, which a server without replicas does not need to be durable.
set -euo pipefail
[ $# -gt 0 ] || { echo "usage: $0 stream-load|insert|kv|oltp [arguments]" >&2; exit 2; }
. "$(dirname "$0")/mariadb.sh"
"$bin" bench "$@" --compare-mysql "127.0.0.1:$port" --compare-name MariaDB --compare-pid "$pid"
