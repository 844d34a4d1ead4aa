# shellcheck shell=bash
# The rows of test/engines/run for programs that write.

connector_j() { jdbc "$2/*" ConnectorJ "$(port mysql)" "$1"; }

long connector-j 8.0.33 connector_j 'maven com.mysql:mysql-connector-j:8.0.33'
long connector-j 9.1.0 connector_j 'maven com.mysql:mysql-connector-j:9.1.0'
short connector-j 26.10.0 connector_j 'maven com.mysql:mysql-connector-j:26.10.0'
