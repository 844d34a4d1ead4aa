# shellcheck shell=bash
# The rows of test/engines/run for programs that read.

# shellcheck source=examples/spark/spark.sh
. examples/spark/spark.sh

# reader_cluster ARGUMENT… starts a frontend and three backends for one row, and sets the environment of readers.py.
reader_cluster() {
  bin=$DORISGO_BIN dir=$(mktemp -d)
  trap 'stop; rm -rf "$dir"' EXIT
  cluster_start "$dir" 3 "$@"
  export MYSQL_PORT=$CLUSTER_MYSQL_PORT HTTP_PORT=$CLUSTER_HTTP_PORT FLIGHT_PORT=$CLUSTER_FLIGHT_PORT
  export ROW_PID=$BASHPID TMPDIR=$dir PYTHONDONTWRITEBYTECODE=1
}

# One backend makes a file of each load and compacts early, while the others keep small loads as rows.
mixed_cluster() { reader_cluster --set inline_rowset_max_bytes=1 --set compaction_min_files=2; }

configuration() { "$bin" connect "$1" -u lake -p secret --url "http://127.0.0.1:$HTTP_PORT"; }

# python_reader DATABASE PYTHON is the reader after which its row is named.
python_reader() {
  mixed_cluster
  timeout 20m "$2/bin/python" test/engines/histories.py "${1%%_*}" "$1"
}

# in_spark SCRIPT DATABASE PYTHON PYSPARK JDK JARS…
in_spark() {
  spark_install "$dir/spark" "${@:4}"
  configuration spark >"$SPARK_HOME/conf/spark-defaults.conf"
  PYSPARK_PYTHON=$3/bin/python spark_submit "test/engines/$1" spark "$2"
}
spark_histories() { mixed_cluster; in_spark histories.py "$@"; }
spark_tpch() { reader_cluster; in_spark tpch.py "$@"; }
spark_example() { examples/spark/run.sh; }

# in_trino SCRIPT DATABASE PYTHON TRINO
in_trino() {
  TRINO_PORT=$(free_ports 1)
  export TRINO_PORT
  mkdir -p "$dir"/trino/{etc/catalog,plugin}
  ln -s "$4/plugin/iceberg" "$dir/trino/plugin"
  configuration trino >"$dir/trino/etc/catalog/dorisgo.properties"
  printf '%s\n' node.environment=test node.bind-ip=127.0.0.1 node.internal-address=127.0.0.1 "http-server.http.port=$TRINO_PORT" \
    "discovery.uri=http://127.0.0.1:$TRINO_PORT" http-server.log.enabled=false >"$dir/trino/etc/config.properties"
  # Trino logs in when it starts.
  "$bin" sql -P "$MYSQL_PORT" -e "CREATE USER lake IDENTIFIED BY 'secret'" >/dev/null
  env -C "$dir/trino" java -Xmx6g -Djdk.attach.allowAttachSelf=true -XX:+EnableDynamicAgentLoading -Dconfig=etc/config.properties \
    -cp "$4/lib/*" io.trino.server.TrinoServer >"$dir/trino.log" 2>&1 &
  pids+=($!)
  for _ in $(seq 600); do
    if grep -q 'SERVER STARTED' "$dir/trino.log" || ! kill -0 $!; then break; fi
    sleep 1
  done
  grep -q 'SERVER STARTED' "$dir/trino.log" || { tail -n 40 "$dir/trino.log" && return 1; }
  timeout 1h "$3/bin/python" "test/engines/$1" trino "$2"
}
trino_histories() { mixed_cluster; in_trino histories.py "$@"; }
trino_tpch() { reader_cluster; in_trino tpch.py "$@"; }

flight_jdbc() { jdbc "$2/*" FlightJdbc "$(port flight)" "$1"; }

for_readers='pyarrow==27.0.0 pymysql==1.2.4'
pyiceberg="pip pyiceberg[pyarrow]==0.12.0 $for_readers"
# DuckDB also makes TPC-H's rows and queries.
duckdb="pip duckdb==1.5.5 $(echo duckdb-extension-{iceberg,avro,httpfs,tpch}==1.5.5) trino==0.341.0 psutil==7.2.2 $for_readers"
trino='maven-tar io.trino:trino-server:476'

row pyiceberg 0.9.1 python_reader 'pip3.12 pyiceberg[pyarrow]==0.9.1 pymysql==1.2.4'
row pyiceberg 0.12.0 python_reader "$pyiceberg"
row polars 2.2.0 python_reader "pip polars[iceberg]==2.2.0 pyiceberg==0.12.0 $for_readers"
row duckdb 1.5.5 python_reader "$duckdb"
row pandas 3.1.2 python_reader "pip pandas==3.1.2 adbc-driver-flightsql==1.13.0 $for_readers"
row flight-jdbc 19.0.0 flight_jdbc 'maven org.apache.arrow:flight-sql-jdbc-driver:19.0.0'
row spark 4.1.4 spark_histories "$pyiceberg" "${spark_packages[@]}"
row spark-tpch 4.1.4 spark_tpch "$duckdb" "${spark_packages[@]}"
row spark-example 4.1.4 spark_example "${spark_packages[@]}"
row trino 476 trino_histories "$duckdb" "$trino"
row trino-tpch 476 trino_tpch "$duckdb" "$trino"
