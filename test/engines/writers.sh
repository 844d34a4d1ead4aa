# shellcheck shell=bash disable=SC2154 # run sets scratch
# The rows of test/engines/run for programs that write, and for S3. A row with "kills" has a cluster of its own.

# standalone COMMAND… tells a program where the shared standalone listens.
standalone() {
  MYSQL_PORT=$(port mysql) HTTP_PORT=$(port fe_http) FLIGHT_PORT=$(port flight) FENODES=127.0.0.1:$(port fe_http) timeout 10m "$@"
}

# e2e TEST ARGUMENT… runs one of the tests of test/e2e that have the tag engines.
e2e() {
  [ -x "$scratch/e2e" ] || go test -c -tags netgo,osusergo,grpcnotrace,engines -o "$scratch/e2e" ./test/e2e
  (cd test/e2e && ${own_mounts:+unshare --map-root-user --mount} "$scratch/e2e" -test.v -test.timeout 30m -test.run "^$1\$" -dorisgo "$DORISGO_BIN" "${@:2}")
}

kills() { e2e TestWriterOutlivesKills "$@"; }

# jvm CLASS DIRECTORY… compiles a class with the jars of the directories, and sets java to its command line.
jvm() {
  local classes path
  classes=$(mktemp -d -p "$scratch")
  path=$classes:$PWD/test/engines$(printf ':%s/*' "${@:2}")
  javac -J-XX:TieredStopAtLevel=1 -Xlint:all,-path,-classfile -Werror -proc:none -encoding UTF-8 -cp "$path" -sourcepath test/engines -d "$classes" "test/engines/$1.java"
  java=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx768m -Duser.timezone=UTC -Dfile.encoding=UTF-8 "-Djava.io.tmpdir=$scratch"
    -Dorg.slf4j.simpleLogger.defaultLogLevel=error --add-opens=java.base/{java.nio,java.lang,java.util,sun.nio.ch,sun.util.calendar}"=ALL-UNNAMED" -cp "$path" "$1")
}

connector_j() { jdbc "$2/*" ConnectorJ "$(port mysql)" "$1"; }
hikari() { jvm Hikari "${@:2}" && kills "${java[@]}"; }
driver='maven com.mysql:mysql-connector-j'
row connector-j 8.0.33 connector_j "$driver:8.0.33"
row connector-j 9.1.0 connector_j "$driver:9.1.0"
row connector-j 26.10.0 connector_j "$driver:26.10.0"
for version in 8.0.33 26.10.0; do
  row 'connector-j with hikaricp 7.1.0, kills' $version hikari "$driver:$version" 'maven com.zaxxer:HikariCP:7.1.0'
done

connector_python() { standalone "$2/bin/python" test/engines/connector_python.py "$1"; }
connector_python_kills() { kills "$2/bin/python" test/engines/write.py connector-python; }
row connector-python 26.10.0 connector_python 'pip mysql-connector-python==26.10.0'
row 'connector-python, kills' 26.10.0 connector_python_kills 'pip mysql-connector-python==26.10.0'

mysql2() { NODE_PATH=$2/node_modules standalone node test/engines/mysql2.js check "$1"; }
mysql2_kills() { NODE_PATH=$2/node_modules kills node test/engines/mysql2.js write; }
row mysql2 3.27.0 mysql2 'npm mysql2@3.27.0'
row 'mysql2, kills' 3.27.0 mysql2_kills 'npm mysql2@3.27.0'

mysql_tools() {
  export CLIENT=$2/bin/mysql DUMP=$2/bin/mysqldump
  standalone examples/walkthrough.sh
  standalone examples/clients/dump.sh
  at=(-h 127.0.0.1 -P "$(port mysql)" -u root)
  "$DUMP" "${at[@]}" --databases mysql >"$scratch/dump"
  "$CLIENT" "${at[@]}" <"$scratch/dump"
}
mysql_kills() { kills python3 test/engines/write.py shell "$2/bin/mysql"; }
row 'mysql and mysqldump' 9.7.1 mysql_tools 'conda mysql-client=9.7.1'
row 'mysql, kills' 9.7.1 mysql_kills 'conda mysql-client=9.7.1'

flink() { jvm FlinkConnector "${@:2}" && standalone "${java[@]}" check "$1"; }
flink_kills() { jvm FlinkConnector "${@:2}" && kills "${java[@]}" write "$(mktemp -d -p "$scratch")"; }
packages=("maven $(echo org.apache.flink:flink-{clients,table-api-java-bridge,table-planner-loader,table-runtime,connector-base}:1.20.3) org.slf4j:slf4j-simple:1.7.36"
  "$driver:26.10.0" 'maven org.apache.doris:flink-doris-connector-1.20:25.0.0')
row 'doris-flink on flink 1.20.3' 25.0.0 flink "${packages[@]}"
row 'doris-flink on flink 1.20.3, kills' 25.0.0 flink_kills "${packages[@]}"

# spark_jvm JDK DIRECTORY…: Spark 3.5 does not run on Java 25.
spark_jvm() {
  export PATH=$1/bin:$PATH SPARK_LOCAL_IP=127.0.0.1
  jvm SparkConnector "${@:2}"
}
doris_spark() { spark_jvm "${@:2}" && standalone "${java[@]}" check "$1"; }
doris_spark_kills() { spark_jvm "${@:2}" && kills "${java[@]}" write; }
packages=('conda openjdk=17.0.18' 'maven org.apache.spark:spark-sql_2.12:3.5.10' "$driver:26.10.0" 'maven org.apache.doris:spark-doris-connector-spark-3.5:25.1.0')
row 'doris-spark on spark 3.5.10' 25.1.0 doris_spark "${packages[@]}"
row 'doris-spark on spark 3.5.10, kills' 25.1.0 doris_spark_kills "${packages[@]}"

# The first job creates the database and its tables, the second adds rows, and the third replaces them.
seatunnel() {
  local job two_phases save_mode events
  cp -r test/engines/seatunnel "$scratch/$1"
  cd "$scratch/$1" || return
  for job in 'false APPEND_DATA 6000' 'true APPEND_DATA 12000' 'true DROP_DATA 6000'; do
    read -r two_phases save_mode events <<<"$job"
    SEATUNNEL_HOME=$PWD timeout 5m java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx768m -Dfile.encoding=UTF-8 -cp "$2/*:$3/*:$4/*" \
      -Dhazelcast.config=hazelcast.yaml -Dhazelcast.client.config=hazelcast-client.yaml -Dseatunnel.config=seatunnel.yaml \
      org.apache.seatunnel.core.starter.seatunnel.SeaTunnelClient --master local --config job.conf -i "db=$1" -i "two_phases=$two_phases" \
      -i "save_mode=$save_mode" -i "fenodes=127.0.0.1:$(port fe_http)" -i "query_port=$(port mysql)" >log 2>&1 || { cat log && return 1; }
    "$DORISGO_BIN" sql --host 127.0.0.1 --port "$(port mysql)" --output csv -e "SELECT * FROM $1.changes ORDER BY id;
      SELECT count(*) - $events AS extra, sum(concat(note, amount, price, seen, clock, raw, nested) IS NULL) AS incomplete FROM $1.events" | diff want.csv -
  done
}
# Hadoop comes last, since its Jackson is older than the connector's.
row seatunnel 2.3.8 seatunnel "maven $(echo org.apache.seatunnel:{seatunnel-starter,connector-doris,connector-fake}:2.3.8)" "$driver:8.0.33" \
  'maven org.apache.seatunnel:seatunnel-hadoop3-3.1.4-uber:2.3.8'

# dbt writes into its project. Without --version, it does not look for updates.
dbt_project() {
  export DO_NOT_TRACK=1 DBT_PROJECT_DIR=$scratch/$1 DBT_PROFILES_DIR=$scratch/$1
  cp -r test/engines/dbt "$scratch/$1"
}
dbt() {
  dbt_project "$1"
  export DATABASE=$1
  standalone "$2/bin/dbt" build
  standalone "$2/bin/dbt" build --vars 'day: 2'
  standalone "$2/bin/dbt" build --vars 'day: 2' --full-refresh
  standalone "$2/bin/dbt" docs generate
}
dbt_kills() { dbt_project "$1" && kills "$2/bin/python" test/engines/write.py dbt; }
# dbt 1.12 fetches its parser from GitHub while it installs.
packages=('pip3.13 dbt-doris==1.0.0 dbt-core==1.11.17 mysql-connector-python==26.10.0')
row 'dbt-doris on dbt 1.11.17' 1.0.0 dbt "${packages[@]}"
row 'dbt-doris on dbt 1.11.17, kills' 1.0.0 dbt_kills "${packages[@]}"

pydoris() { standalone "$2/bin/python" test/engines/pydoris_check.py "$1"; }
pydoris_kills() { kills "$2/bin/python" test/engines/write.py pydoris; }
row pydoris 1.2.0 pydoris 'pip pydoris==1.2.0'
row 'pydoris, kills' 1.2.0 pydoris_kills 'pip pydoris==1.2.0'

# Only its pages report their use, and none is opened. It needs cachetools without saying so, and fails with a newer flask-caching.
superset() {
  SUPERSET_HOME=$scratch/$1 SUPERSET_SECRET_KEY=a-key-of-the-tests-with-more-than-32-bytes SCARF_ANALYTICS=false DO_NOT_TRACK=1 \
    standalone "$2/bin/python" test/engines/superset_check.py "$1"
}
row superset 6.1.0 superset 'pip3.12 apache-superset==6.1.0 pydoris==1.2.0 flask-caching==2.3.1 cachetools==6.2.1'

seaweedfs() { e2e TestObjectStore "$2/bin/weed"; }
row 'seaweedfs, kills' 4.18 seaweedfs 'conda seaweedfs=4.18'

seaweedfs_cold() { e2e TestColdManual "$2/bin/weed"; }
row 'seaweedfs, cold partitions' 4.18 seaweedfs_cold 'conda seaweedfs=4.18'

seaweedfs_restore() { own_mounts=1 e2e TestColdTableLargerThanTheDisk "$2/bin/weed"; }
row 'seaweedfs, small disk' 4.18 seaweedfs_restore 'conda seaweedfs=4.18'
