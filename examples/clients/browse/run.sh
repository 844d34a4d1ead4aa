#!/usr/bin/env bash
# Sends statements of the kind that DBeaver, Metabase and Grafana send while a user browses,
# through MariaDB's shell. The tools themselves are not in Debian.
#
#   [HOST=…] [MYSQL_PORT=…] examples/clients/browse/run.sh
#
# Each line of a tool's file is a statement, and all run in one session. The comments
# "--> row" after a statement are its whole result, with | between the columns and * for any
# text; "--> *" alone accepts any result. Without them it must return no rows.
set -euo pipefail
cd "$(dirname "$0")"
shell=(mariadb -h "${HOST:-127.0.0.1}" -P "${MYSQL_PORT:-9030}" -u root --default-character-set=utf8mb4 --comments -N -B)
"${shell[@]}" <tables.sql

failed=0
for tool in dbeaver metabase grafana; do
  statements=() wants=()
  while IFS= read -r line; do
    case $line in
    '--> '*) wants[-1]+=${line#--> }$'\n' ;;
    '' | --*) ;;
    *) statements+=("$line") wants+=("") ;;
    esac
  done <"$tool.sql"
  # With --force the shell reports every failed statement, but exits with 0.
  rest=$(printf "%s\nSELECT '<end>';\n" "${statements[@]}" | "${shell[@]}" --force --unbuffered browse 2>&1 | tr '\t' '|')$'\n'
  for i in "${!statements[@]}"; do
    got=${rest%%<end>*} rest=${rest#*<end>$'\n'} want=${wants[i]}
    [ "$want" != $'*\n' ] || want='*'
    # The right side is a pattern.
    # shellcheck disable=SC2053
    if [[ $got == *'ERROR '[0-9]* || $got != $want ]]; then
      printf 'FAILED: %s: %s\n%swant:\n%s\n' "$tool" "${statements[i]}" "$got" "$want" >&2
      failed=1
    fi
  done
  echo "$tool: checked ${#statements[@]} statements"
done
"${shell[@]}" -e "DROP DATABASE browse"
exit $failed
