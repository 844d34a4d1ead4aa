# shellcheck shell=bash disable=SC2154 # run sets scratch, and jvm sets java
# The rows of test/engines/run for Flyway, Liquibase and Django.

flyway() { jvm FlywayMigrations "${@:2}" && standalone "${java[@]}" "$1" "$(mktemp -d -p "$scratch")"; }
row flyway 13.15.0 flyway 'maven org.flywaydb:flyway-mysql:13.15.0' 'maven com.mysql:mysql-connector-j:9.1.0'

# Liquibase would report its use to its makers.
liquibase() {
  jvm LiquibaseMigrations "${@:2}"
  LIQUIBASE_ANALYTICS_ENABLED=false standalone "${java[@]}" "$1"
}
row liquibase 5.0.5 liquibase 'maven org.liquibase:liquibase-core:5.0.5' 'maven com.mysql:mysql-connector-j:9.1.0'

# Django writes migrations into its project. The driver comes from conda-forge, since pip would have to compile it.
django() {
  cp -r test/engines/django "$scratch/$1"
  PYTHONPATH=$(echo "$2"/lib/python*/site-packages) standalone "$3/bin/python" "$scratch/$1/check.py" "$1"
}
row django 6.1.4 django 'pip django==6.1.4' 'conda mysqlclient=2.2.8'
