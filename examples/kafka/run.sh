#!/usr/bin/env bash
# From a Kafka producer to a SELECT, on a broker and a dorisgo of their own.
# It needs Java 25 and Maven, and installs Kafka below bin/pinned.
set -euo pipefail
cd "$(dirname "$0")/../.."
bin=${DORISGO_BIN:-$PWD/bin/dorisgo}
[ -x "$bin" ] || make build
# shellcheck source=examples/cluster.sh
. examples/cluster.sh

dir=$(mktemp -d)
trap 'stop; rm -rf "$dir"' EXIT
jars=$(tools/pinned maven org.apache.kafka:kafka-tools:4.4.0 org.apache.kafka:kafka_2.13:4.4.0)
kafka=(java -XX:TieredStopAtLevel=1 -Xmx512m -cp "$jars/*")

cluster_start "$dir" 1
mapfile -t ports < <(free_ports 2)
broker=127.0.0.1:${ports[0]} controller=127.0.0.1:${ports[1]}
cat >"$dir/kafka.properties" <<END
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://$broker,CONTROLLER://$controller
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=$controller
log.dirs=$dir/kafka
END
"${kafka[@]}" kafka.tools.StorageTool format --standalone --cluster-id dorisgoExampleAAAAAAAA --config "$dir/kafka.properties" >"$dir/kafka.log" 2>&1
"${kafka[@]}" kafka.Kafka "$dir/kafka.properties" >>"$dir/kafka.log" 2>&1 &
pids+=($!)

sql() { "$bin" sql -P "$CLUSTER_MYSQL_PORT" "$@"; }
produce() { "${kafka[@]}" org.apache.kafka.tools.ConsoleProducer --bootstrap-server "$broker" --topic readings 2>>"$dir/kafka.log"; }

echo "## A producer sends three readings, and one that is broken"
produce <<'END'
{"room": "kitchen", "celsius": 21.5}
{"room": "hall", "celsius": 18}
{"room": "hall", "celsius":
{"room": "kitchen", "celsius": 22.5}
END

echo "## A job loads the topic from its beginning"
sql -e "CREATE DATABASE home; USE home;
CREATE TABLE readings (room VARCHAR(20), celsius DOUBLE) DUPLICATE KEY(room) DISTRIBUTED BY HASH(room) BUCKETS 1
  PROPERTIES ('replication_num' = '1', 'group_commit_interval_ms' = 'auto', 'bad_rows_table' = 'true');
CREATE ROUTINE LOAD feed ON readings PROPERTIES ('format' = 'json')
  FROM KAFKA ('kafka_broker_list' = '$broker', 'kafka_topic' = 'readings', 'property.kafka_default_offsets' = 'OFFSET_BEGINNING')" >/dev/null

echo "## The producer sends one more"
produce <<<'{"room": "hall", "celsius": 19}'
loaded() { sql -o csv -e 'SELECT count(*) FROM home.readings' | tail -n 1; }
for _ in $(seq 300); do
  [ "$(loaded)" != 4 ] || break
  sleep 0.1
done

# shellcheck disable=SC2016 # the dollar sign is SQL's
sql -e 'SELECT room, count(*) AS readings, avg(celsius) AS celsius FROM home.readings GROUP BY room ORDER BY room;
SELECT client AS `partition`, row_num AS offset, line FROM home.`readings$rejected`'
"$bin" cluster status -P "$CLUSTER_MYSQL_PORT" | grep -A 1 '^ROUTINE LOADS'
[ "$(loaded)" = 4 ]
