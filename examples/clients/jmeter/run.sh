#!/usr/bin/env bash
# JMeter inserts single rows in async_mode; every acknowledged row must become visible once.
#
#   [HOST=…] [MYSQL_PORT=…] [BUCKETS=…] examples/clients/jmeter/run.sh
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
host=${HOST:-127.0.0.1} mysql_port=${MYSQL_PORT:-9030} buckets=${BUCKETS:-1}
sql() { mariadb -h "$host" -P "$mysql_port" -u root -N -B -e "$1"; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

sql "DROP DATABASE IF EXISTS jmeter; CREATE DATABASE jmeter;
CREATE TABLE jmeter.lineitem (
  l_orderkey INTEGER NOT NULL, l_partkey INTEGER NOT NULL, l_suppkey INTEGER NOT NULL, l_linenumber INTEGER NOT NULL,
  l_quantity DECIMAL(15,2) NOT NULL, l_extendedprice DECIMAL(15,2) NOT NULL, l_discount DECIMAL(15,2) NOT NULL, l_tax DECIMAL(15,2) NOT NULL,
  l_returnflag CHAR(1) NOT NULL, l_linestatus CHAR(1) NOT NULL, l_shipdate DATE NOT NULL, l_commitdate DATE NOT NULL, l_receiptdate DATE NOT NULL,
  l_shipinstruct CHAR(25) NOT NULL, l_shipmode CHAR(10) NOT NULL, l_comment VARCHAR(44) NOT NULL)
DUPLICATE KEY(l_orderkey, l_partkey, l_suppkey, l_linenumber) DISTRIBUTED BY HASH(l_orderkey) BUCKETS $buckets
PROPERTIES ('group_commit_interval_ms' = '200')"

# JMeter exits with 0 after most failures: only its samples show whether it worked.
timeout 120 java -Djmeter.home=/usr/share/jmeter -cp /usr/share/jmeter/bin/ApacheJMeter.jar "$here/Launch.java" \
  -n -t "$here/insert.jmx" -l samples.csv -j jmeter.log -Jscript="$here/insert.bsh" -Jaddress="$host:$mysql_port" \
  -Juser.classpath=/usr/share/java/mariadb-java-client.jar >out.log 2>&1 || true
if [ "$(grep -c ',true,' samples.csv)" != 1000 ]; then
  tail -n 20 out.log jmeter.log >&2
  echo "FAILED: JMeter did not record 1000 successful samples" >&2
  exit 1
fi

want=$'1000\t1000\t21168230.00\t1996-03-13'
for _ in $(seq 300); do
  have=$(sql "SELECT count(*), count(DISTINCT l_orderkey, l_partkey), sum(l_extendedprice), max(l_shipdate) FROM jmeter.lineitem")
  [ "$have" != "$want" ] || break
  sleep 0.1
done
[ "$have" = "$want" ] || { echo "FAILED: the table has $have, want $want" >&2; exit 1; }
sql "DROP DATABASE jmeter"
echo "jmeter: 1000 single rows arrived"
