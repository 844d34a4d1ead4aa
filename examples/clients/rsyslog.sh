#!/usr/bin/env bash
# Stock rsyslog reads a file, and its ommysql writes the lines to the tables that its package
# defines. Its omelasticsearch sends them again, to a table that dorisgo makes. install.sh provides it.
#
#   examples/clients/rsyslog.sh                against a dorisgo on the default port
#   MYSQL_PORT=… HTTP_PORT=… HOST=… examples/clients/rsyslog.sh
set -euo pipefail
host=${HOST:-127.0.0.1} port=${MYSQL_PORT:-9030} http=${HTTP_PORT:-8030} lines=2000
syslog=$(cd "$(dirname "$0")/../.." && pwd)/bin/syslog
client=$(command -v mariadb || command -v mysql)
sql() { "$client" -h "$host" -P "$port" -u root --default-character-set=utf8mb4 -N -r "$@"; }
dir=$(mktemp -d) pid=
trap '[ -z "$pid" ] || { kill "$pid" && wait "$pid"; } || true; rm -rf "$dir"' EXIT

sql -e "DROP DATABASE IF EXISTS rsyslog_example; CREATE DATABASE rsyslog_example;
  DROP USER IF EXISTS rsyslog; CREATE USER rsyslog IDENTIFIED BY 'secret'; GRANT LOAD_PRIV, CREATE_PRIV ON rsyslog_example.* TO rsyslog"
sql rsyslog_example <"$syslog/usr/share/dbconfig-common/data/rsyslog-mysql/install/mysql"

seq -f "line %04g: it's \"quoted\", with a \\ and a ; in Zürich" $lines >"$dir/app.log"
cat >"$dir/rsyslog.conf" <<CONF
global(workDirectory="$dir")
module(load="imfile")
module(load="ommysql")
module(load="omelasticsearch")
input(type="imfile" file="$dir/app.log" tag="app")
if \$syslogtag == "app" then action(type="ommysql" server="$host" serverport="$port" db="rsyslog_example" uid="rsyslog" pwd="secret")
if \$syslogtag == "app" then action(type="omelasticsearch" server="http://$host:$http/elasticsearch/rsyslog_example" uid="rsyslog" pwd="secret"
  searchIndex="app" searchType="" bulkmode="on")
CONF
"$syslog/rsyslogd" -n -f "$dir/rsyslog.conf" -i "$dir/pid" &
pid=$!
for _ in $(seq 600); do
  [ "$(sql rsyslog_example -e 'SELECT (SELECT count(*) FROM SystemEvents) + (SELECT count(*) FROM app)' 2>/dev/null)" != $((2 * lines)) ] || break
  kill -0 "$pid"
  sleep 0.1
done
sql rsyslog_example -e "SELECT Message FROM SystemEvents WHERE SysLogTag = 'app' AND ReceivedAt IS NOT NULL ORDER BY Message" >"$dir/stored"
cmp "$dir/app.log" "$dir/stored" || { echo "FAILED: the table differs from rsyslog's file" >&2; exit 1; }
sql rsyslog_example -e "SELECT message FROM app WHERE time = CAST(doc['timereported'] AS DATETIME(6)) ORDER BY message" >"$dir/stored"
cmp "$dir/app.log" "$dir/stored" || { echo "FAILED: the rows of _bulk differ from rsyslog's file" >&2; exit 1; }
sql -e "DROP DATABASE rsyslog_example; DROP USER rsyslog"
echo "rsyslog: $lines lines arrived"
