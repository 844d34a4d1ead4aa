#!/usr/bin/env bash
# Spark runs a join that dorisgo refuses for its size, on the tables of a frontend and three backends.
# It needs Maven, Python and micromamba, and installs Spark and its Java below bin/pinned. ROWS is the size of each table.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=${DORISGO_BIN:-$PWD/bin/dorisgo} rows=${ROWS:-3000000}
[ -x "$bin" ] || make build
# shellcheck source=examples/cluster.sh
. examples/cluster.sh
# shellcheck source=examples/spark/spark.sh
. examples/spark/spark.sh

dir=$(mktemp -d)
trap 'stop; rm -rf "$dir"' EXIT
installed=()
for package in "${spark_packages[@]}"; do installed+=("$(tools/pinned "${package% *}" "${package#* }")"); done
spark_install "$dir/spark" "${installed[@]}"
cluster_start "$dir" 3
sql() { "$bin" sql -P "$CLUSTER_MYSQL_PORT" -o csv -e "$1"; }

echo "## $rows orders, and as many payments, which are distributed by another key"
sql "CREATE DATABASE shop; USE shop;
CREATE TABLE orders (id BIGINT, amount DECIMAL(12, 2)) DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ('replication_num' = '1');
CREATE TABLE payments (id BIGINT, order_id BIGINT, paid DECIMAL(12, 2)) DISTRIBUTED BY HASH(id) BUCKETS 6 PROPERTIES ('replication_num' = '1');
INSERT INTO orders SELECT number, number % 100 + 0.99 FROM numbers('number' = '$rows');
INSERT INTO payments SELECT number, number + 1000, number % 100 + if(number % 997 = 0, 0, 0.99) FROM numbers('number' = '$rows');
CREATE USER lake IDENTIFIED BY 'secret'; GRANT SELECT_PRIV ON shop.* TO lake" >/dev/null

join="SELECT CASE WHEN p.id IS NULL THEN 'unpaid' WHEN o.id IS NULL THEN 'no order' WHEN paid < amount THEN 'underpaid' ELSE 'paid' END AS state,
  count(*) AS n, sum(coalesce(amount, 0) - coalesce(paid, 0)) AS owed
FROM shop.orders o FULL JOIN shop.payments p ON p.order_id = o.id GROUP BY 1 ORDER BY 1"

echo "## One backend would have to gather both tables. Its limit is 32 GB by default, and lower here"
if sql "SET query_gather_limit_bytes = $rows; $join" 2>"$dir/refusal"; then exit 1; fi
grep query_gather_limit_bytes "$dir/refusal"

echo "## Spark reads the backends' files, and joins them in two executors"
"$bin" connect spark -u lake -p secret --url "http://127.0.0.1:$CLUSTER_HTTP_PORT" >"$SPARK_HOME/conf/spark-defaults.conf"
spark_submit examples/spark/query.py "$join" | tee "$dir/answer"

sql "$join" | diff - "$dir/answer"
echo "## Without the low limit, dorisgo has the same answer"
