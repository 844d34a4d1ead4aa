#!/usr/bin/env bash
# mariadb-dump writes a database to a file, and the shell reads it back under another name.
#
#   examples/clients/dump.sh                   against a dorisgo on the default port
#   MYSQL_PORT=… HOST=… examples/clients/dump.sh
set -euo pipefail
host=${HOST:-127.0.0.1} mysql_port=${MYSQL_PORT:-9030} buckets=${BUCKETS:-1}
client=${CLIENT:-$(command -v mariadb || command -v mysql)}
dump=${DUMP:-$(command -v mariadb-dump || command -v mysqldump)} || { echo "needs mariadb-dump (Debian: apt-get install mariadb-client)" >&2; exit 1; }
at=(-h "$host" -P "$mysql_port" -u root)
file=$(mktemp)
trap 'rm -f "$file"' EXIT

"$client" "${at[@]}" <<SQL
DROP DATABASE IF EXISTS dump_from;
DROP DATABASE IF EXISTS dump_to;
CREATE DATABASE dump_from;
CREATE DATABASE dump_to;
USE dump_from;
CREATE TABLE t (id INT NOT NULL, name VARCHAR(50) DEFAULT 'x' COMMENT 'it''s', price DECIMAL(9,2), at DATETIME(3), doc JSON)
  DUPLICATE KEY(id) COMMENT 'a "table"' DISTRIBUTED BY HASH(id) BUCKETS $buckets PROPERTIES ("replication_num" = "1");
CREATE TABLE nothing (k BIGINT) DISTRIBUTED BY RANDOM BUCKETS 1 PROPERTIES ("replication_num" = "1");
INSERT INTO t VALUES (1, 'a;b\\\\c\n''"', 1.50, '2024-02-29 12:00:00.123', '{"a": [1, "\\\\n"]}'), (2, NULL, NULL, NULL, NULL), (3, 'Çelik', -0.01, '1970-01-01', 'null');
CREATE TABLE levels (id INT, f FLOAT, d DOUBLE);
INSERT INTO levels VALUES (1, 'nan', 'nan'), (2, 'inf', '-inf'), (3, NULL, NULL), (4, 0.1, 0.30000000000000004), (5, 16777215, 1.7976931348623157e308), (6, 1.17549435e-38, 5e-324);
CREATE TABLE bills (id INT AUTO_INCREMENT PRIMARY KEY, items ARRAY<INT>);
INSERT INTO bills (items) VALUES ([1]), ([2]), ([3]);
DELETE FROM bills WHERE id = 3;
CREATE VIEW shown AS SELECT * FROM bills;
CREATE VIEW firsts AS SELECT items[1] item FROM shown;
ALTER TABLE bills ADD COLUMN cost INT;
SQL
for options in "" "--single-transaction --routines --events --skip-extended-insert --complete-insert"; do
  # The options are several words.
  # shellcheck disable=SC2086
  said=$("$dump" "${at[@]}" $options dump_from 2>&1 >"$file") || { echo "FAILED: $dump: $said" >&2; exit 1; }
  [ -z "$said" ] || { echo "FAILED: $dump says: $said" >&2; exit 1; }
  "$client" "${at[@]}" dump_to <"$file"
  for sql in "SELECT * FROM t ORDER BY id" "SHOW CREATE TABLE t" "SELECT count(*) FROM nothing" "SELECT * FROM levels ORDER BY id" \
    "SELECT * FROM shown ORDER BY id" "SELECT sum(item) FROM firsts" "SHOW CREATE TABLE bills"; do
    diff <("$client" "${at[@]}" dump_from -e "$sql") <("$client" "${at[@]}" dump_to -e "$sql") || { echo "FAILED: $sql differs after the dump" >&2; exit 1; }
  done
done
"$client" "${at[@]}" -e "DROP DATABASE dump_from; DROP DATABASE dump_to"
echo "dump: the copy is the same"
