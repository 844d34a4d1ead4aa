#!/usr/bin/env bash
# The documented examples with stock clients, against a standalone that this
# script starts, and against one FE and three BEs as processes.
# README.md lists the clients.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=$PWD/bin/dorisgo
[ -x "$bin" ] || { echo "bin/dorisgo is missing: run make build" >&2; exit 1; }

here=examples/clients
$here/install.sh
jar=/usr/share/java/mariadb-java-client.jar
# Debian's modules belong to Debian's interpreters, which need not be first on PATH.
export PYTHON=/usr/bin/python3 NODE=/usr/bin/node NODE_PATH=/usr/share/nodejs

dir=$(mktemp -d)
. examples/cluster.sh
trap 'stop; rm -rf "$dir"' EXIT

port() { sed -n "s/.*\"$2\": *\([0-9]*\).*/\1/p" "$1"; }

mkdir -p "$dir/classes"
javac -d "$dir/classes" $here/jdbc/*.java
export GOFLAGS="${GOFLAGS:--trimpath -tags=netgo,osusergo,grpcnotrace}"
go build -o "$dir/golang" ./$here/golang
(cd $here/gorm && go build -o "$dir/gorm" .)
(cd $here/otel && go build -o "$dir/otel" .)
# The flags are several words.
# shellcheck disable=SC2046
cc -Wall -o "$dir/prepared" $here/c/prepared.c $(mariadb_config --cflags --libs)

examples() { # mysql_port http_port buckets
  MYSQL_PORT=$1 HTTP_PORT=$2 BUCKETS=$3 examples/walkthrough.sh
  "$dir/golang" -addr "127.0.0.1:$1" -seconds 3 -buckets "$3"
  java -cp "$dir/classes:$jar" GroupCommit 127.0.0.1 "$1"
  java -cp "$dir/classes:$jar" Metadata 127.0.0.1 "$1"
  java -cp "$dir/classes:$jar" DataX 127.0.0.1 "$1"
  "$dir/gorm" -addr "127.0.0.1:$1"
  MYSQL_PORT=$1 BUCKETS=$3 $here/dump.sh
  MYSQL_PORT=$1 $here/migrate.sh
  $PYTHON $here/python/dbapi.py pymysql 127.0.0.1 "$1"
  $PYTHON $here/python/dbapi.py MySQLdb 127.0.0.1 "$1"
  $PYTHON $here/python/reflect.py 127.0.0.1 "$1"
  $PYTHON $here/python/orm.py 127.0.0.1 "$1"
  $PYTHON $here/python/frames.py 127.0.0.1 "$1"
  $NODE $here/node/rows.js 127.0.0.1 "$1"
  /usr/bin/perl $here/perl/dbi.pl 127.0.0.1 "$1"
  MYSQL_PORT=$1 BUCKETS=$3 $here/jmeter/run.sh
  MYSQL_PORT=$1 $here/sysbench.sh
  MYSQL_PORT=$1 $here/browse/run.sh
  "$dir/prepared" 127.0.0.1 "$1"
  DORISGO=$bin MYSQL_PORT=$1 HTTP_PORT=$2 BUCKETS=$3 examples/streamload/run.sh
  "$dir/otel" -addr "127.0.0.1:$1" -url "http://localhost:$2"
  MYSQL_PORT=$1 HTTP_PORT=$2 $here/rsyslog.sh
}

echo "#### standalone"
start standalone "$bin" standalone --data-dir "$dir/standalone" --mysql-port 0 --fe-http-port 0 --be-http-port 0
examples "$(port "$dir/standalone/ports.json" mysql)" "$(port "$dir/standalone/ports.json" fe_http)" 1
stop
MYSQL_PORT='' examples/logs/run.sh # with a standalone of its own
MYSQL_PORT='' examples/metrics/run.sh

echo "#### one FE, three BEs"
cluster_start "$dir" 3
examples "$CLUSTER_MYSQL_PORT" "$CLUSTER_HTTP_PORT" 6
MYSQL_PORT=$CLUSTER_MYSQL_PORT HTTP_PORT=$CLUSTER_HTTP_PORT examples/logs/run.sh
MYSQL_PORT=$CLUSTER_MYSQL_PORT HTTP_PORT=$CLUSTER_HTTP_PORT examples/metrics/run.sh
cluster_check
stop

echo "#### three FEs and three BEs, which fail in turn"
$here/failover.sh
$here/balancer.sh
echo "clients: all examples passed"
