# shellcheck shell=bash
# Spark on this machine, with two executor processes.

# The arguments of tools/pinned for Spark, a Java that it supports, and the two jars that it needs.
# shellcheck disable=SC2034
spark_packages=(
  'pip pyspark==4.1.4'
  'conda openjdk=21.0.10'
  'maven org.apache.iceberg:iceberg-spark-runtime-4.1_2.13:1.12.0'
  'maven org.apache.iceberg:iceberg-aws-bundle:1.12.0'
)

# spark_install HOME PYSPARK JDK JARS… makes a SPARK_HOME of the directories of those packages.
spark_install() {
  local jars spark=("$2"/lib/python*/site-packages/pyspark)
  export SPARK_HOME=$1 SPARK_SCALA_VERSION=2.13 SPARK_LOCAL_IP=127.0.0.1 SPARK_LOCAL_HOSTNAME=localhost SPARK_LOCAL_DIRS=$1/local
  export PYSPARK_PYTHON=$2/bin/python JAVA_HOME=$3/lib/jvm
  mkdir -p "$SPARK_HOME"/{conf,jars}
  ln -s "${spark[0]}"/{bin,python} "$SPARK_HOME"
  for jars in "${spark[0]}/jars" "${@:4}"; do ln -s "$jars"/*.jar "$SPARK_HOME/jars"; done
  cat >"$SPARK_HOME/conf/log4j2.properties" <<END
rootLogger.level = error
rootLogger.appenderRef.console.ref = console
appender.console.type = Console
appender.console.name = console
appender.console.target = SYSTEM_ERR
END
}

# spark_submit ARGUMENT… is spark-submit for a small machine.
spark_submit() {
  timeout 1h "$SPARK_HOME/bin/spark-submit" --master 'local-cluster[2,1,2048]' --executor-memory 2g --driver-memory 2g \
    --conf spark.sql.shuffle.partitions=2 --conf spark.ui.enabled=false --conf spark.ui.showConsoleProgress=false \
    --conf spark.sql.catalogImplementation=in-memory --conf "spark.sql.warehouse.dir=$SPARK_HOME/warehouse" "$@"
}
