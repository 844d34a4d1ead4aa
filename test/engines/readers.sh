# shellcheck shell=bash
# The rows of test/engines/run for programs that read.

pyiceberg() { timeout 5m "$2/bin/python" test/engines/read_iceberg.py "$(port mysql)" "$(port fe_http)" "$1"; }
flight_jdbc() { jdbc "$2/*" FlightJdbc "$(port flight)" "$1"; }

long pyiceberg 0.9.1 pyiceberg 'pip pyiceberg[pyarrow]==0.9.1'
short pyiceberg 0.12.0 pyiceberg 'pip pyiceberg[pyarrow]==0.12.0'
long flight-jdbc 19.0.0 flight_jdbc 'maven org.apache.arrow:flight-sql-jdbc-driver:19.0.0'
