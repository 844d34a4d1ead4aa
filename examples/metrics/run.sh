#!/usr/bin/env bash
# From a sender to a dashboard, as in docs/time-series.md: 40 days of Influx lines, of which the table keeps
# 30 and an hourly view all. Then it runs the queries of dashboard.json, and checks their answers.
#
# It starts a standalone in Berlin's time zone and removes it at the end, unless MYSQL_PORT, HTTP_PORT and
# HOST name a frontend. There it leaves the new database house, or the one that DATABASE names, for Grafana.
set -euo pipefail
root=$(cd "$(dirname "$0")/../.." && pwd)
bin=$root/bin/dorisgo db=${DATABASE:-house}
[ -x "$bin" ] || make -C "$root" build

dir=$(mktemp -d) server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null || true; wait; rm -rf "$dir"' EXIT
fail() {
  [ -z "$server" ] || tail "$dir/log" >&2
  echo "FAILED: $*" >&2
  exit 1
}
# await WHAT COMMAND…: repeat the command until it succeeds, for three minutes at most.
await() {
  local deadline=$((SECONDS + 180))
  until "${@:2}"; do
    if [ $SECONDS -ge $deadline ] || ! kill -0 "${server:-$$}"; then fail "$1"; fi
    sleep 0.5
  done
}

if [ -z "${MYSQL_PORT:-}" ]; then
  TZ=Europe/Berlin "$bin" standalone --data-dir "$dir/data" --mysql-port 0 --fe-http-port 0 --be-http-port 0 \
    --set dynamic_partition_check_interval_seconds=1 >"$dir/out" 2>"$dir/log" &
  server=$!
  await "dorisgo did not get ready" grep -qs '^ready' "$dir/out"
  port() { sed -n "s/.*\"$1\": *\([0-9]*\).*/\1/p" "$dir/data/ports.json"; }
  HOST=127.0.0.1 MYSQL_PORT=$(port mysql) HTTP_PORT=$(port fe_http)
fi
sql() { "$bin" sql --host "${HOST:-127.0.0.1}" --port "$MYSQL_PORT" "$@"; }
rows() { sql -D "$db" -o csv -e "$1" | tail -n +2 | xargs; }

# send FROM TO sends a point of each room for each minute, from so many minutes ago to so many.
# The cellar is silent for an hour, and the kitchen's meter is reset every 100 minutes.
now=$(($(date +%s) / 60 * 60)) minutes=$((40 * 24 * 60))
send() {
  LC_ALL=C awk -v from="$1" -v to="$2" -v now=$now -v minutes=$minutes 'BEGIN {
    line = "sensors,room=%s celsius=%.2f,joules=%di %.0f\n"
    for (ago = from; ago >= to; ago--) {
      wave = sin(ago / 1440 * 6.2832)
      printf line, "kitchen", 21 + 2 * wave, 6000 * (100 - ago % 100), now - 60 * ago
      if (ago < 60 || ago >= 120) printf line, "cellar", 12 + wave, 1200 * (minutes - ago), now - 60 * ago
    }
  }' | curl -fsS -u root: -H 'group_commit: sync_mode' "http://${HOST:-127.0.0.1}:${HTTP_PORT:-8030}/write?db=$db&precision=s" --data-binary @-
}

sql -e "CREATE DATABASE \`$db\` PROPERTIES ('ttl' = '30d')" >/dev/null
send 0 0 # creates the table, so that the view is there before old points can expire
sql -D "$db" -e "CREATE MATERIALIZED VIEW hourly PROPERTIES ('ttl' = '2y') AS
  SELECT date_trunc(time, 'hour') AS hour, room, count(celsius) AS points, avg(celsius) AS mean, max(celsius) AS high
  FROM sensors GROUP BY 1, 2" >/dev/null
send $((minutes - 1)) 1
sent=$((2 * minutes - 60))
echo "Sent $sent points. Waiting for those older than 30 days to expire…"
expired() { [ "$(rows 'SELECT count(*) FROM sensors WHERE time < now() - INTERVAL 32 DAY')" = 0 ]; }
await "the old points did not expire" expired
covered=$(rows 'SELECT sum(points) FROM hourly')
echo "The table has $(rows 'SELECT count(*) FROM sensors') points left, and the view covers $covered."
[ "$covered" = $sent ] || fail "the view does not cover the points that were sent"

# panel TITLE HOURS INTERVAL CHECK ANSWER shows the first rows of a panel for the last hours, in buckets of
# INTERVAL seconds. It expands the macros as Grafana does. CHECK is a query on all of the panel's rows.
panel() {
  local query got zone="SET time_zone = '+00:00'"
  query=$(sed -n "/\"title\": \"$1\"/,/rawSql/ s/.*\"rawSql\": \"\(.*\)\"/\1/p" "$root/examples/metrics/dashboard.json" | sed -E \
    -e "s/[\$]__timeGroupAlias\(([a-z]+),[^)]*\)/UNIX_TIMESTAMP(\1) DIV $3 * $3 AS \"time\"/" \
    -e "s/[\$]__timeFilter\(([a-z]+)\)/\1 BETWEEN FROM_UNIXTIME($((now - 3600 * $2))) AND FROM_UNIXTIME($now)/")
  query=$(printf %b "$query")
  printf '\n-- %s\n%s\n' "$1" "$query"
  sql -D "$db" -o table -e "$zone; $query LIMIT 4"
  got=$(rows "$zone; WITH panel AS ($query) $4")
  [ "$got" = "$5" ] || fail "$1: $4 gives $got, not $5"
}
panel Temperature 6 60 'SELECT metric, count(*), max(celsius) FROM panel GROUP BY 1 ORDER BY 1' 'cellar,301,13 kitchen,361,23'
panel 'Latest values' 6 60 'SELECT room, celsius, unix_timestamp(seen) DIV 1 FROM panel ORDER BY 1' "cellar,12,$now kitchen,21,$now"
panel Power 6 300 'SELECT DISTINCT metric, CAST(watts AS DOUBLE) FROM panel ORDER BY 1' 'cellar,20 kitchen,100'
panel Gaps 6 60 'SELECT room, minutes FROM panel' 'cellar,61'
panel History 1440 86400 'SELECT metric, count(*) >= 40, round(avg(celsius)) FROM panel GROUP BY 1 ORDER BY 1' 'cellar,1,12 kitchen,1,21'
